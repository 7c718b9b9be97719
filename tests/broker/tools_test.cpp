// What tools of administration ask besides topics and groups: leaders, members, producers, permissions.
#include "esc/wire/api/alter_partition_reassignments.h"
#include "esc/wire/api/create_acls.h"
#include "esc/wire/api/delete_acls.h"
#include "esc/wire/api/describe_acls.h"
#include "esc/wire/api/describe_client_quotas.h"
#include "esc/wire/api/describe_cluster.h"
#include "esc/wire/api/describe_producers.h"
#include "esc/wire/api/describe_quorum.h"
#include "esc/wire/api/describe_topic_partitions.h"
#include "esc/wire/api/describe_transactions.h"
#include "esc/wire/api/elect_leaders.h"
#include "esc/wire/api/list_config_resources.h"
#include "esc/wire/api/list_partition_reassignments.h"
#include "esc/wire/api/list_transactions.h"
#include "esc/wire/api/update_features.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;

// As Kafka tells them: READ, WRITE, CREATE, DELETE, ALTER, DESCRIBE, DESCRIBE_CONFIGS, ALTER_CONFIGS.
constexpr std::int32_t kTopicOperations = 0b1101'1111'1000;
// CREATE, ALTER, DESCRIBE, CLUSTER_ACTION, DESCRIBE_CONFIGS, ALTER_CONFIGS, IDEMPOTENT_WRITE.
constexpr std::int32_t kClusterOperations = 0b1'1111'1010'0000;

TEST(AccessControl, there_is_none_and_clients_are_told_so) {
  World world(1);
  const auto described = world.call<wire::DescribeAclsResponse>(wire::DescribeAclsRequest{}, 3);
  EXPECT_EQ(described.error_code, ErrorCode::security_disabled);
  EXPECT_TRUE(described.error_message.has_value());
  const std::array<wire::CreateAclsRequest::Creation, 2> creations{};
  const auto created =
      world.call<wire::CreateAclsResponse>(wire::CreateAclsRequest{.creations = creations}, 3);
  ASSERT_EQ(created.results.size(), 2u);
  EXPECT_EQ(created.results[1].error_code, ErrorCode::security_disabled);
  const std::array<wire::DeleteAclsRequest::Filter, 2> filters{};
  const auto deleted = world.call<wire::DeleteAclsResponse>(wire::DeleteAclsRequest{.filters = filters}, 3);
  ASSERT_EQ(deleted.filter_results.size(), 2u);
  EXPECT_EQ(deleted.filter_results[1].error_code, ErrorCode::security_disabled);
}

TEST(AccessControl, everybody_may_do_everything) {
  World world(1);
  world.lead_with_topic("orders", 1);
  wire::MetadataRequest request;
  for (const bool wanted : {false, true}) {
    request.include_topic_authorized_operations = wanted;
    request.include_cluster_authorized_operations = wanted;
    const auto metadata = world.call<wire::MetadataResponse>(request, 10);
    EXPECT_EQ(metadata.topics[0].topic_authorized_operations,
              wanted ? kTopicOperations : wire::kNoAuthorizedOperations);
    EXPECT_EQ(metadata.cluster_authorized_operations,
              wanted ? kClusterOperations : wire::kNoAuthorizedOperations);
    const auto cluster = world.call<wire::DescribeClusterResponse>(
        wire::DescribeClusterRequest{.include_cluster_authorized_operations = wanted}, 2);
    EXPECT_EQ(cluster.cluster_authorized_operations,
              wanted ? kClusterOperations : wire::kNoAuthorizedOperations);
  }
}

TEST(DescribeCluster, nodes_that_are_gone_are_named_as_fenced_when_asked_for) {
  World world(1);
  world.broker->context().cluster().set_gone({NodeId(3)});
  for (const bool wanted : {false, true}) {
    const auto answer = world.call<wire::DescribeClusterResponse>(
        wire::DescribeClusterRequest{.include_fenced_brokers = wanted}, 2);
    ASSERT_EQ(answer.brokers.size(), wanted ? 3u : 2u);
    EXPECT_FALSE(answer.brokers[1].is_fenced);
    EXPECT_EQ(answer.brokers.back().is_fenced, wanted);
  }
}

TEST(ListTransactions, a_new_cluster_has_none) {
  World world(1);
  world.lead();
  const std::array<wire::String, 2> states = {"Ongoing", "Resting"};
  wire::ListTransactionsRequest list;
  list.state_filters = states;
  const auto listed = world.call<wire::ListTransactionsResponse>(list, 2);
  EXPECT_EQ(listed.error_code, ErrorCode::none);
  EXPECT_TRUE(listed.transaction_states.empty());
  ASSERT_EQ(listed.unknown_state_filters.size(), 1u);
  EXPECT_EQ(listed.unknown_state_filters[0], "Resting");
  const std::array<wire::String, 1> ids = {"payments"};
  const auto described = world.call<wire::DescribeTransactionsResponse>(
      wire::DescribeTransactionsRequest{.transactional_ids = ids}, 0);
  ASSERT_EQ(described.transaction_states.size(), 1u);
  EXPECT_EQ(described.transaction_states[0].transactional_id, "payments");
  EXPECT_EQ(described.transaction_states[0].error_code, ErrorCode::transactional_id_not_found);
}

TEST(DescribeProducers, tells_what_the_partition_remembers) {
  World world(1);
  world.lead_with_topic("orders", 2);
  std::vector<std::byte> buffer(1024);
  wire::BatchBuilder builder(buffer, {.producer_id = 7, .producer_epoch = 3, .base_sequence = 0});
  for (int i = 0; i < 5; ++i) ASSERT_TRUE(builder.append(1, {}, wire::NullableBytes(as_bytes("value"))));
  world.ask_produce(builder.finish(), {"orders"}, 1);
  ASSERT_EQ(world.produced().error_code, ErrorCode::none);
  const std::array<std::int32_t, 3> indexes = {1, 0, 9};
  const std::array topics = {
      wire::DescribeProducersRequest::Topic{.name = "orders", .partition_indexes = indexes}};
  const auto answer =
      world.call<wire::DescribeProducersResponse>(wire::DescribeProducersRequest{.topics = topics}, 0);
  const auto& partitions = answer.topics[0].partitions;
  ASSERT_EQ(partitions.size(), 3u);
  ASSERT_EQ(partitions[0].active_producers.size(), 1u);
  const auto& producer = partitions[0].active_producers[0];
  EXPECT_EQ(producer.producer_id, 7);
  EXPECT_EQ(producer.producer_epoch, 3);
  EXPECT_EQ(producer.last_sequence, 4);
  EXPECT_GT(producer.last_timestamp, 0);
  EXPECT_EQ(producer.current_txn_start_offset, -1);
  EXPECT_TRUE(partitions[1].active_producers.empty());
  EXPECT_EQ(partitions[1].error_code, ErrorCode::none);
  EXPECT_EQ(partitions[2].error_code, ErrorCode::unknown_topic_or_partition);
}

TEST(DescribeProducers, is_for_the_leader_to_answer) {
  World world(3);
  world.apply_topic("orders", {1});
  const std::array<std::int32_t, 1> indexes = {0};
  const std::array topics = {
      wire::DescribeProducersRequest::Topic{.name = "orders", .partition_indexes = indexes}};
  const auto answer =
      world.call<wire::DescribeProducersResponse>(wire::DescribeProducersRequest{.topics = topics}, 0);
  EXPECT_EQ(answer.topics[0].partitions[0].error_code, ErrorCode::not_leader_or_follower);
}

TEST(DescribeQuorum, names_the_members_of_group_0) {
  World world(1);
  world.lead();
  const std::array<wire::DescribeQuorumRequest::Partition, 1> partitions{};
  const std::array topics = {
      wire::DescribeQuorumRequest::Topic{.topic_name = "__cluster_metadata", .partitions = partitions},
      wire::DescribeQuorumRequest::Topic{.topic_name = "orders", .partitions = partitions}};
  const auto answer =
      world.call<wire::DescribeQuorumResponse>(wire::DescribeQuorumRequest{.topics = topics}, 2);
  ASSERT_EQ(answer.topics.size(), 2u);
  const auto& quorum = answer.topics[0].partitions[0];
  EXPECT_EQ(quorum.error_code, ErrorCode::none);
  EXPECT_EQ(quorum.leader_id, 1);
  EXPECT_GT(quorum.high_watermark, 0);
  ASSERT_EQ(quorum.current_voters.size(), 1u);
  EXPECT_EQ(quorum.current_voters[0].replica_id, 1);
  EXPECT_GE(quorum.current_voters[0].log_end_offset, quorum.high_watermark);
  EXPECT_TRUE(quorum.observers.empty());
  ASSERT_EQ(answer.nodes.size(), 3u);
  EXPECT_EQ(answer.nodes[2].listeners[0].host, "host3");
  EXPECT_EQ(answer.topics[1].partitions[0].error_code, ErrorCode::unknown_topic_or_partition);
}

TEST(DescribeQuorum, says_so_when_nobody_leads) {
  World world(3);
  const std::array<wire::DescribeQuorumRequest::Partition, 1> partitions{};
  const std::array topics = {
      wire::DescribeQuorumRequest::Topic{.topic_name = "__cluster_metadata", .partitions = partitions}};
  const auto answer =
      world.call<wire::DescribeQuorumResponse>(wire::DescribeQuorumRequest{.topics = topics}, 2);
  EXPECT_EQ(answer.topics[0].partitions[0].error_code, ErrorCode::leader_not_available);
}

TEST(Tools, there_are_no_quotas_and_no_features) {
  World world(1);
  const auto quotas = world.call<wire::DescribeClientQuotasResponse>(wire::DescribeClientQuotasRequest{}, 1);
  EXPECT_EQ(quotas.error_code, ErrorCode::none);
  ASSERT_TRUE(quotas.entries.has_value());
  EXPECT_TRUE(quotas.entries->empty());
  const std::array updates = {
      wire::UpdateFeaturesRequest::Update{.feature = "metadata.version", .max_version_level = 7}};
  wire::UpdateFeaturesRequest update;
  EXPECT_EQ(world.call<wire::UpdateFeaturesResponse>(update, 2).error_code, ErrorCode::none)
      << "nothing was asked";
  update.feature_updates = updates;
  EXPECT_EQ(world.call<wire::UpdateFeaturesResponse>(update, 2).error_code,
            ErrorCode::invalid_update_version);
  const auto each = world.call<wire::UpdateFeaturesResponse>(update, 1);
  EXPECT_EQ(each.error_code, ErrorCode::none);
  ASSERT_EQ(each.results.size(), 1u);
  EXPECT_EQ(each.results[0].feature, "metadata.version");
  EXPECT_EQ(each.results[0].error_code, ErrorCode::invalid_update_version);
}

TEST(ListConfigResources, names_nodes_and_topics) {
  World world(1);
  world.lead_with_topic("orders", 1);
  const auto count = [&](std::vector<std::int8_t> types, std::int16_t version) {
    wire::ListConfigResourcesRequest request;
    request.resource_types = types;
    return world.call<wire::ListConfigResourcesResponse>(request, version).config_resources.size();
  };
  EXPECT_EQ(count({}, 1), 4u);
  EXPECT_EQ(count({4}, 1), 3u);
  EXPECT_EQ(count({16}, 1), 0u) << "client metrics";
  EXPECT_EQ(count({}, 0), 0u) << "likewise";
  const std::array<std::int8_t, 1> later = {99};
  EXPECT_EQ(world
                .call<wire::ListConfigResourcesResponse>(
                    wire::ListConfigResourcesRequest{.resource_types = later}, 1)
                .error_code,
            ErrorCode::unsupported_version);
  wire::ListConfigResourcesRequest request;
  const std::array<std::int8_t, 1> topics = {2};
  request.resource_types = topics;
  EXPECT_EQ(world.call<wire::ListConfigResourcesResponse>(request, 1).config_resources[0].resource_name,
            "orders");
}

// Describes topics in pages of `limit` partitions. Returns "name/partitions" for the topics of each response.
std::vector<std::string> described(World& world,
                                   std::vector<wire::DescribeTopicPartitionsRequest::Topic> names,
                                   std::int32_t limit) {
  std::vector<std::string> told;
  std::string cursor_name;
  wire::DescribeTopicPartitionsRequest request;
  request.topics = names;
  request.response_partition_limit = limit;
  for (int answers = 0; answers < 20; ++answers) {
    const auto answer = world.call<wire::DescribeTopicPartitionsResponse>(request, 0);
    std::string text;
    for (const auto& topic : answer.topics) {
      text += std::string(text.empty() ? "" : " ") + std::string(*topic.name);
      if (topic.error_code != ErrorCode::none)
        text += "!" + std::to_string(static_cast<int>(topic.error_code));
      for (const auto& partition : topic.partitions) text += "/" + std::to_string(partition.partition_index);
    }
    told.push_back(text);
    if (!answer.next_cursor) return told;
    cursor_name = answer.next_cursor->topic_name;
    request.cursor = wire::TopicCursor{cursor_name, answer.next_cursor->partition_index};
  }
  ADD_FAILURE() << "it never ends";
  return told;
}

TEST(DescribeTopicPartitions, comes_in_parts) {
  using Texts = std::vector<std::string>;
  World world(1);
  world.lead_with_topic("a", 3);
  ASSERT_EQ(world.create_topic("b", -1, 2), ErrorCode::none);
  ASSERT_EQ(world.create_topic("c", -1, 1), ErrorCode::none);
  EXPECT_EQ(described(world, {}, 2000), (Texts{"a/0/1/2 b/0/1 c/0"}));
  EXPECT_EQ(described(world, {}, 2), (Texts{"a/0/1", "a/2 b/0", "b/1 c/0"}));
  EXPECT_EQ(described(world, {}, 3), (Texts{"a/0/1/2", "b/0/1 c/0"}));
  EXPECT_EQ(described(world, {}, 0), (Texts{"a/0", "a/1", "a/2", "b/0", "b/1", "c/0"}));
  EXPECT_EQ(described(world, {{"c"}, {"nowhere"}, {"a"}, {"c"}}, 3), (Texts{"a/0/1/2", "c/0 nowhere!3"}));
}

TEST(DescribeTopicPartitions, has_each_of_many_topics_once) {
  World world(3);
  std::string all;
  for (int i = 10'000; i < 14'100; ++i) {
    const std::string name = "t" + std::to_string(i);
    world.apply_topic(name, {1});
    all += (all.empty() ? "" : " ") + name + "/0";
  }
  std::string told;
  const auto parts = described(world, {}, 2000);
  for (const std::string& part : parts) told += (told.empty() ? "" : " ") + part;
  EXPECT_EQ(parts.size(), 3u);
  EXPECT_EQ(told, all);
}

TEST(DescribeTopicPartitions, tells_what_metadata_do) {
  World world(3);
  world.apply_topic("orders", {1});
  world.broker->on_leader_changed(RaftGroupId(1), NodeId(2), Term(9));
  const auto answer =
      world.call<wire::DescribeTopicPartitionsResponse>(wire::DescribeTopicPartitionsRequest{}, 0);
  ASSERT_EQ(answer.topics.size(), 1u);
  const auto& partition = answer.topics[0].partitions[0];
  EXPECT_EQ(partition.leader_id, 2);
  EXPECT_EQ(partition.leader_epoch, 9);
  EXPECT_EQ(partition.replica_nodes.size(), 3u);
  EXPECT_EQ(partition.isr_nodes.size(), 3u);
  EXPECT_EQ(partition.eligible_leader_replicas->size(), 0u) << "empty, not null: the tools read it";
  EXPECT_EQ(answer.topics[0].topic_authorized_operations, kTopicOperations);
}

}  // namespace
}  // namespace esc::broker::test
