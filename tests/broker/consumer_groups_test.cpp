// Groups whose partitions the coordinator assigns, as clients see them. The protocol itself is the
// coordinator's (tests/coord).
#include "esc/wire/api/api_versions.h"
#include "esc/wire/api/consumer_group_describe.h"
#include "esc/wire/api/consumer_group_heartbeat.h"
#include "esc/wire/api/delete_groups.h"
#include "esc/wire/api/describe_groups.h"
#include "esc/wire/api/incremental_alter_configs.h"
#include "esc/wire/api/list_groups.h"
#include "esc/wire/api/offset_commit.h"
#include "esc/wire/api/offset_fetch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;
using Heartbeat = wire::ConsumerGroupHeartbeatRequest;

constexpr std::string_view kConsumerGroup = "readers";

// The only member's, which joins with epoch 0.
wire::ConsumerGroupHeartbeatResponse heartbeat(World& world, std::int32_t epoch,
                                               std::string_view pattern = "") {
  const std::array topics = {wire::String("orders")};
  Heartbeat request;
  request.group_id = kConsumerGroup;
  request.member_id = "m";
  request.member_epoch = epoch;
  if (epoch == 0) {
    request.rebalance_timeout_ms = 30'000;
    request.subscribed_topic_names = wire::Array<wire::String>(topics);
    request.subscribed_topic_regex = pattern;
    request.topic_partitions = wire::Array<Heartbeat::TopicPartitions>();
  }
  return world.call<wire::ConsumerGroupHeartbeatResponse>(request, 1);
}

wire::ConsumerGroupDescribeResponse::Group describe_consumer_group(World& world,
                                                                   std::string_view name = kConsumerGroup) {
  const std::array groups = {wire::String(name)};
  wire::ConsumerGroupDescribeRequest request;
  request.group_ids = groups;
  return world.call<wire::ConsumerGroupDescribeResponse>(request, 1).groups[0];
}

struct World2 {
  World2() {
    world.lead_with_topic("orders", 3);
    world.finalize();
  }
  World world{1};
};

bool offered(World& world, wire::ApiKey key) {
  const auto answer = world.call<wire::ApiVersionsResponse>(
      wire::ApiVersionsRequest{.client_software_name = "test", .client_software_version = "1"}, 4);
  const bool feature = !answer.finalized_features.empty();
  if (feature) {
    EXPECT_EQ(answer.finalized_features[0].name, "group.version");
    EXPECT_EQ(answer.finalized_features[0].max_version_level, 1);
  }
  const bool listed = std::ranges::any_of(
      answer.api_keys, [key](const auto& api) { return api.api_key == static_cast<std::int16_t>(key); });
  EXPECT_EQ(listed, feature);
  return listed;
}

TEST(ConsumerGroups, tell_their_members_when_to_come_again_as_the_group_is_configured) {
  World2 here;
  using Alter = wire::IncrementalAlterConfigsRequest;
  const std::array configs = {
      Alter::Resource::Config{.name = "consumer.heartbeat.interval.ms", .value = "2000"}};
  const std::array resources = {
      Alter::Resource{.resource_type = 32, .resource_name = kConsumerGroup, .configs = configs}};
  Alter request;
  request.resources = resources;
  ASSERT_EQ(here.world.call<wire::IncrementalAlterConfigsResponse>(request, 1).responses[0].error_code,
            ErrorCode::none);
  std::int32_t epoch = heartbeat(here.world, 0).member_epoch;
  std::int32_t interval_ms = 0;
  for (int i = 0; i < 5; ++i) {
    const auto answer = heartbeat(here.world, epoch);
    ASSERT_EQ(answer.error_code, ErrorCode::none);
    epoch = answer.member_epoch;
    interval_ms = answer.heartbeat_interval_ms;
  }
  EXPECT_EQ(interval_ms, 2'000);
}

TEST(ConsumerGroups, are_offered) {
  World world(1);
  world.lead_with_topic("orders", 3);
  EXPECT_TRUE(offered(world, wire::ApiKey::consumer_group_heartbeat));
  EXPECT_TRUE(offered(world, wire::ApiKey::consumer_group_describe));
  EXPECT_EQ(heartbeat(world, 0).error_code, ErrorCode::none);
}

TEST(ConsumerGroups, give_the_only_member_all_partitions_by_the_id_of_the_topic) {
  World2 two;
  World& world = two.world;
  const auto joined = heartbeat(world, 0);
  ASSERT_EQ(joined.error_code, ErrorCode::none);
  EXPECT_EQ(joined.member_id, "m");
  EXPECT_EQ(joined.member_epoch, 1);
  EXPECT_EQ(joined.heartbeat_interval_ms, 5'000);
  ASSERT_TRUE(joined.assignment.has_value());
  ASSERT_EQ(joined.assignment->topic_partitions.size(), 1U);
  const auto& topic = joined.assignment->topic_partitions[0];
  EXPECT_EQ(topic.topic_id.bytes, world.broker->context().cluster().find("orders")->topic->id);
  EXPECT_EQ(topic.partitions.size(), 3U);
  const auto again = heartbeat(world, 1);
  EXPECT_EQ(again.error_code, ErrorCode::none);
  EXPECT_FALSE(again.assignment.has_value()) << "as before";
  const auto rejected = heartbeat(world, 7);
  EXPECT_EQ(rejected.error_code, ErrorCode::fenced_member_epoch);
  EXPECT_TRUE(rejected.error_message.has_value());
  EXPECT_EQ(heartbeat(world, 0, "a(b").error_code, ErrorCode::invalid_regular_expression);
}

TEST(ConsumerGroups, are_described_and_listed_as_what_they_are) {
  World2 two;
  World& world = two.world;
  ASSERT_EQ(heartbeat(world, 0).error_code, ErrorCode::none);
  const auto group = describe_consumer_group(world);
  EXPECT_EQ(group.group_state, "Stable");
  EXPECT_EQ(group.group_epoch, 1);
  EXPECT_EQ(group.assignor_name, "uniform");
  ASSERT_EQ(group.members.size(), 1U);
  EXPECT_EQ(group.members[0].subscribed_topic_names[0], "orders");
  EXPECT_EQ(group.members[0].assignment.topic_partitions[0].topic_name, "orders");
  EXPECT_EQ(group.members[0].target_assignment.topic_partitions[0].partitions.size(), 3U);
  EXPECT_EQ(group.members[0].member_type, 1);
  EXPECT_EQ(describe_consumer_group(world, "nobody").error_code, ErrorCode::group_id_not_found);

  const std::array names = {wire::String(kConsumerGroup)};
  wire::DescribeGroupsRequest classic;
  classic.groups = names;
  EXPECT_EQ(world.call<wire::DescribeGroupsResponse>(classic, 5).groups[0].group_state, "Dead");
  EXPECT_EQ(world.call<wire::DescribeGroupsResponse>(classic, 6).groups[0].error_code,
            ErrorCode::group_id_not_found);

  const auto listed = [&](std::string_view type) {
    const std::array types = {wire::String(type)};
    wire::ListGroupsRequest request;
    request.types_filter = types;
    return world.call<wire::ListGroupsResponse>(request, 5).groups.size();
  };
  EXPECT_EQ(listed("Consumer"), 1U);
  EXPECT_EQ(listed("classic"), 0U);

  wire::DeleteGroupsRequest removal;
  removal.groups_names = names;
  const auto kept = world.call<wire::DeleteGroupsResponse>(removal, 3).results[0];
  EXPECT_EQ(kept.error_code, ErrorCode::non_empty_group);
  EXPECT_TRUE(kept.error_message.has_value());
  EXPECT_EQ(heartbeat(world, -1).error_code, ErrorCode::none);
  EXPECT_EQ(describe_consumer_group(world).group_state, "Empty");
  EXPECT_EQ(world.call<wire::DeleteGroupsResponse>(removal, 3).results[0].error_code, ErrorCode::none);
  EXPECT_EQ(describe_consumer_group(world).error_code, ErrorCode::group_id_not_found);
}

struct Ask {
  wire::Uuid topic;
  std::int32_t epoch = -1;
  std::string_view member{};
};

ErrorCode commit(World& world, const Ask& ask, std::int64_t offset) {
  const std::array partitions = {
      wire::OffsetCommitRequest::Partition{.partition_index = 1, .committed_offset = offset}};
  const std::array topics = {
      wire::OffsetCommitRequest::Topic{.topic_id = ask.topic, .partitions = partitions}};
  wire::OffsetCommitRequest request;
  request.group_id = kConsumerGroup;
  request.generation_id_or_member_epoch = ask.epoch;
  request.member_id = ask.member;
  request.topics = topics;
  const auto answer = world.call<wire::OffsetCommitResponse>(request, 10).topics[0];
  EXPECT_EQ(answer.topic_id, ask.topic);
  return answer.partitions[0].error_code;
}

// The offset, or the error code below zero.
std::int64_t fetch(World& world, const Ask& ask) {
  const std::array indexes = {std::int32_t{1}};
  const std::array topics = {
      wire::OffsetFetchRequest::GroupTopic{.topic_id = ask.topic, .partition_indexes = indexes}};
  std::array groups = {
      wire::OffsetFetchRequest::Group{.group_id = kConsumerGroup,
                                      .member_epoch = ask.epoch,
                                      .topics = wire::Array<wire::OffsetFetchRequest::GroupTopic>(topics)}};
  if (!ask.member.empty()) groups[0].member_id = ask.member;
  wire::OffsetFetchRequest request;
  request.groups = groups;
  const auto group = world.call<wire::OffsetFetchResponse>(request, 10).groups[0];
  if (group.error_code != ErrorCode::none) return -static_cast<std::int64_t>(group.error_code);
  EXPECT_EQ(group.topics[0].topic_id, ask.topic);
  const auto& partition = group.topics[0].partitions[0];
  return partition.error_code == ErrorCode::none ? partition.committed_offset
                                                 : -static_cast<std::int64_t>(partition.error_code);
}

TEST(ConsumerGroups, offsets_are_of_topics_by_id_and_of_members_in_their_epoch) {
  World2 two;
  World& world = two.world;
  ASSERT_EQ(heartbeat(world, 0).error_code, ErrorCode::none);
  wire::Uuid topic;
  topic.bytes = world.broker->context().cluster().find("orders")->topic->id;
  const Ask member{topic, 1, "m"};
  EXPECT_EQ(commit(world, member, 5), ErrorCode::none);
  EXPECT_EQ(fetch(world, member), 5);
  EXPECT_EQ(fetch(world, {topic}), 5) << "an administrator names no member";
  EXPECT_EQ(commit(world, {topic, 2, "m"}, 6), ErrorCode::stale_member_epoch);
  EXPECT_EQ(fetch(world, {topic, 2, "m"}), -static_cast<std::int64_t>(ErrorCode::stale_member_epoch));
  EXPECT_EQ(fetch(world, {topic, 1, "x"}), -static_cast<std::int64_t>(ErrorCode::unknown_member_id));
  const wire::Uuid nowhere;
  EXPECT_EQ(commit(world, {nowhere, 1, "m"}, 6), ErrorCode::unknown_topic_id);
  EXPECT_EQ(fetch(world, {nowhere, 1, "m"}), -static_cast<std::int64_t>(ErrorCode::unknown_topic_id));
}

TEST(ConsumerGroups, a_node_that_does_not_lead_says_where_the_group_is_not) {
  World world(3);
  world.apply_topic("orders", {1});
  EXPECT_EQ(heartbeat(world, 0).error_code, ErrorCode::not_coordinator);
  EXPECT_EQ(describe_consumer_group(world).error_code, ErrorCode::not_coordinator);
}

}  // namespace
}  // namespace esc::broker::test
