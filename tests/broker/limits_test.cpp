// Limits that can reject clients appear in NodeStatus before they are reached, and after a rejection.
#include "esc/broker/limits.h"

#include "esc/obs/http_usage.h"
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

// The limits of the status that rejected a request, as "NAME: SUBJECT".
std::vector<std::string> rejections_in_status(World& world) {
  world.clock.run_for(kSecond);
  world.broker->do_work(world.clock.now());
  std::vector<std::string> found;
  for (const auto& limit : world.call<wire::NodeStatusResponse>(wire::NodeStatusRequest{}, 0).limits) {
    if (limit.rejecting) found.push_back(std::string(limit.name) + ": " + std::string(limit.rejected));
  }
  return found;
}

TEST(Limits, a_preview_counts_its_earlier_topics_and_only_the_real_request_is_a_rejection) {
  BrokerOptions options;
  options.partitions_max = 10;
  World world(1, options);
  world.lead_with_topic("orders", 1);
  using Topic = wire::CreateTopicsRequest::Topic;
  const std::array topics = {Topic{.name = "a.b", .num_partitions = 5, .replication_factor = -1},
                             Topic{.name = "a_b", .num_partitions = 1, .replication_factor = -1},
                             Topic{.name = "large", .num_partitions = 5, .replication_factor = -1}};
  for (const bool validate_only : {true, false}) {
    EXPECT_TRUE(rejections_in_status(world).empty());
    wire::CreateTopicsRequest request;
    request.topics = topics;
    request.validate_only = validate_only;
    const auto response = world.call<wire::CreateTopicsResponse>(request, 7);
    ASSERT_EQ(response.topics.size(), 3u);
    EXPECT_EQ(response.topics[0].error_code, wire::ErrorCode::none);
    EXPECT_EQ(response.topics[1].error_code, wire::ErrorCode::invalid_topic);
    EXPECT_EQ(response.topics[2].error_code, wire::ErrorCode::policy_violation);
  }
  EXPECT_EQ(rejections_in_status(world), std::vector<std::string>{"partitions: topic large"});
}

TEST(Limits, each_limit_of_http_is_reported_under_its_own_name) {
  using Http = obs::HttpUsage::Limit;
  obs::HttpUsage usage;
  BrokerOptions options;
  options.http_usage = &usage;
  World world(1, options);
  world.lead_with_topic("orders", 1);
  usage.reject(Http::connections, "a");
  usage.reject(Http::streams, "b");
  usage.reject(Http::users, "c");
  usage.reject(Http::consumers, "d");
  EXPECT_EQ(rejections_in_status(world), (std::vector<std::string>{"http_connections: a", "http_streams: b",
                                                                   "http_users: c", "http_consumers: d"}));
}

}  // namespace
}  // namespace esc::broker::test
