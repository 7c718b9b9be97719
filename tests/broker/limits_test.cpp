// Limits that can reject clients appear in NodeStatus before they are reached, and after a rejection.
#include "esc/broker/limits.h"

#include "esc/wire/api/node_status.h"
#include "world.h"

namespace esc::broker::test {
namespace {

TEST(Limits, status_omits_limits_that_are_far) {
  World world(1);
  world.lead_with_topic("orders", 3);
  EXPECT_TRUE(world.call<wire::NodeStatusResponse>(wire::NodeStatusRequest{}, 0).limits.empty());
}

TEST(Limits, the_fullest_raft_group_is_reported_from_80_percent) {
  World world(1);
  world.lead_with_topic("orders", 3);
  Limits& limits = world.broker->context().limits();
  limits.measure(Limit::consumer_group_members, 79, 100, [] { return "consumer group a"; });
  limits.publish(0);
  EXPECT_TRUE(limits.near().empty());
  limits.measure(Limit::consumer_group_members, 80, 100, [] { return "consumer group b"; });
  limits.measure(Limit::consumer_group_members, 10, 100, [] { return "consumer group c"; });
  limits.publish(0);
  const auto status = world.call<wire::NodeStatusResponse>(wire::NodeStatusRequest{}, 0);
  ASSERT_EQ(status.limits.size(), 1u);
  EXPECT_EQ(status.limits[0].name, "consumer_group_members");
  EXPECT_EQ(status.limits[0].used, 80);
  EXPECT_EQ(status.limits[0].largest, "consumer group b");
}

TEST(Limits, a_rejection_is_reported_for_five_minutes) {
  World world(1);
  Limits& limits = world.broker->context().limits();
  limits.reject(Limit::partitions, "topic huge");
  limits.publish(kSecond);
  limits.publish(300 * kSecond);
  ASSERT_EQ(limits.near().size(), 1u);
  EXPECT_EQ(limits.near()[0].rejected, "topic huge");
  limits.publish(301 * kSecond);
  EXPECT_TRUE(limits.near().empty());
}

}  // namespace
}  // namespace esc::broker::test
