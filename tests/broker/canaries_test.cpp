// Tests the canary records with which nodes check, for a status request, that Raft groups can commit.
#include <array>
#include <string>

#include "esc/auth/acl.h"
#include "esc/catalog/node_settings.h"
#include "esc/wire/api/node_status.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;
using Status = wire::NodeStatusResponse;

constexpr std::array<std::int32_t, kGroups> kEachGroup = {0, 1};

wire::NodeStatusRequest question(std::int32_t patience_ms = 1000) {
  return {.canary_groups = kEachGroup, .canary_ms = patience_ms};
}

// How many events a group has got.
std::int64_t canaries(const World& world, RaftGroupId group) {
  std::int64_t count = 0;
  for (const replica::Partition* partition : world.groups[group.value()]->partitions()) {
    if (partition->identity().topic == wire::kCanaryTopic) count += partition->high_watermark().value();
  }
  return count;
}

void expect_stored(const Status& status) {
  ASSERT_EQ(status.groups.size(), kGroups);
  for (const Status::Group& group : status.groups) {
    EXPECT_EQ(group.canary_error, ErrorCode::none) << group.canary_message;
    EXPECT_GE(group.canary_us, 0);
  }
}

TEST(Canaries, are_written_when_somebody_asks_for_them) {
  World world(1);
  world.lead_with_topic("orders", 3);
  auto status = world.call<Status>(wire::NodeStatusRequest{}, 0);
  EXPECT_EQ(status.groups[0].canary_us, -1);
  EXPECT_EQ(world.broker->context().cluster().find(wire::kCanaryTopic), nullptr);
  status = world.call<Status>(question(), 0);
  expect_stored(status);
  for (const RaftGroupId group : {RaftGroupId(0), RaftGroupId(1)}) EXPECT_EQ(canaries(world, group), 1);
  EXPECT_EQ(status.topics, 1) << "without that of the canaries";
  EXPECT_EQ(status.groups[0].topic_partitions + status.groups[1].topic_partitions, 3);
}

TEST(Canaries, are_shared_by_all_who_ask_at_the_same_time) {
  World world(1);
  world.lead();
  expect_stored(world.call<Status>(question(), 0));
  constexpr std::uint32_t kAsking = 20;
  world.net.collected = kAsking;
  for (std::uint32_t i = 1; i <= kAsking; ++i) {
    world.broker->adopt({});
    world.ask(question(), 0, i);
  }
  ASSERT_TRUE(world.turn_until([&] { return world.answered(); }));
  expect_stored(world.answer<Status>(0));
  ASSERT_TRUE(world.turn_until([&] { return world.broker->request_manager().quiet(); }));
  for (const RaftGroupId group : {RaftGroupId(0), RaftGroupId(1)}) EXPECT_EQ(canaries(world, group), 2);
}

TEST(Canaries, that_do_not_commit_are_told_in_time_and_stay_alone) {
  World world(1);
  world.lead();
  expect_stored(world.call<Status>(question(), 0));
  world.disk.stall_until(world.clock.now() + kSecond);
  for (int i = 0; i < 3; ++i) {
    const Nanos asked = world.clock.now();
    const auto status = world.call<Status>(question(100), 0);
    EXPECT_LT(world.clock.now() - asked, 200 * kMillisecond);
    for (const Status::Group& group : status.groups) {
      EXPECT_EQ(group.canary_error, ErrorCode::request_timed_out);
      EXPECT_GE(group.canary_us, 100'000);
    }
  }
  expect_stored(world.call<Status>(question(5000), 0));
  for (const RaftGroupId group : {RaftGroupId(0), RaftGroupId(1)}) EXPECT_EQ(canaries(world, group), 2);
}

TEST(Canaries, are_for_the_node_that_leads) {
  World world(3);
  const auto status = world.call<Status>(question(), 0);
  ASSERT_EQ(status.groups.size(), kGroups);
  for (const Status::Group& group : status.groups) {
    EXPECT_EQ(group.canary_error, ErrorCode::not_leader_or_follower);
    EXPECT_GE(group.canary_us, 0) << "as if the node knew nothing of canaries";
  }
}

TEST(Canaries, get_a_partition_in_a_group_that_lacks_one) {
  World world(1);
  world.lead_with_topic(wire::kCanaryTopic, 1);
  expect_stored(world.call<Status>(question(), 0));
  for (const RaftGroupId group : {RaftGroupId(0), RaftGroupId(1)}) EXPECT_EQ(canaries(world, group), 1);
  EXPECT_EQ(world.broker->context().cluster().find(wire::kCanaryTopic)->topic->partitions.size(), kGroups);
}

TEST(Canaries, say_why_there_is_no_place_for_them) {
  World world(1);
  world.lead_with_topic("_.esctl_canary", 1);
  const auto status = world.call<Status>(question(), 0);
  for (const Status::Group& group : status.groups) {
    EXPECT_EQ(group.canary_error, ErrorCode::invalid_topic);
    EXPECT_NE(group.canary_message.find("collides with existing topic"), std::string::npos)
        << group.canary_message;
  }
}

TEST(Canaries, tell_nothing_to_who_has_lost_the_right_meanwhile) {
  World world(1);
  world.lead();
  world.finalize();
  const CoreContext& context = world.broker->context();
  ASSERT_TRUE(world.turn_until([&] { return context.cluster().level() == kFeatureLevelMax; }));
  expect_stored(world.call<Status>(question(), 0));
  const auth::Acl right{.type = auth::ResourceType::cluster,
                        .pattern = auth::PatternType::literal,
                        .resource = std::string(auth::kClusterName),
                        .principal = "User:ANONYMOUS",
                        .host = "*",
                        .operation = auth::Operation::describe,
                        .permission = auth::Permission::allow};
  world.apply_metadata(
      catalog::command::SetSettings{catalog::settings_of_all_nodes(), {{"kafka.rights", "on"}}});
  world.apply_metadata(catalog::command::ChangeAcls{.removed = {}, .added = {right}});
  ASSERT_TRUE(world.turn_until([&] { return context.knows_authorization(); }));
  expect_stored(world.call<Status>(question(), 0));
  world.disk.stall_until(world.clock.now() + kSecond);
  world.ask(question(5000), 0);
  world.turn_for(10 * kMillisecond);
  ASSERT_FALSE(world.answered());
  world.apply_metadata(catalog::command::ChangeAcls{.removed = {right}, .added = {}});
  ASSERT_TRUE(world.turn_until([&] { return world.answered(); }));
  const auto rejected = world.answer<Status>(0);
  EXPECT_EQ(rejected.error_code, ErrorCode::cluster_authorization_failed);
  EXPECT_TRUE(rejected.groups.empty());
}

TEST(Canaries, of_groups_that_do_not_exist_are_not_waited_for) {
  World world(1);
  world.lead();
  constexpr std::array<std::int32_t, 4> kAbsurd = {-1, 2, INT32_MAX, INT32_MIN};
  const Nanos asked = world.clock.now();
  const auto status =
      world.call<Status>(wire::NodeStatusRequest{.canary_groups = kAbsurd, .canary_ms = INT32_MIN}, 0);
  EXPECT_LT(world.clock.now() - asked, 100 * kMillisecond);
  ASSERT_EQ(status.groups.size(), kGroups);
  EXPECT_EQ(status.groups[0].canary_us, -1);
}

}  // namespace
}  // namespace esc::broker::test
