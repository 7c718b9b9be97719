// Each API without the right that it needs.
#include <functional>
#include "esc/wire/api/add_offsets_to_txn.h"
#include "esc/wire/api/add_partitions_to_txn.h"
#include "esc/wire/api/alter_client_quotas.h"
#include "esc/wire/api/alter_configs.h"
#include "esc/wire/api/alter_nodes.h"
#include "esc/wire/api/alter_partition_reassignments.h"
#include "esc/wire/api/consumer_group_describe.h"
#include "esc/wire/api/consumer_group_heartbeat.h"
#include "esc/wire/api/copy_access.h"
#include "esc/wire/api/copy_offsets.h"
#include "esc/wire/api/copy_records.h"
#include "esc/wire/api/copy_topics.h"
#include "esc/wire/api/create_partitions.h"
#include "esc/wire/api/delete_acls.h"
#include "esc/wire/api/delete_groups.h"
#include "esc/wire/api/delete_records.h"
#include "esc/wire/api/delete_topics.h"
#include "esc/wire/api/describe_acls.h"
#include "esc/wire/api/describe_client_quotas.h"
#include "esc/wire/api/describe_clients.h"
#include "esc/wire/api/describe_configs.h"
#include "esc/wire/api/describe_groups.h"
#include "esc/wire/api/describe_log_dirs.h"
#include "esc/wire/api/describe_mirrors.h"
#include "esc/wire/api/describe_nodes.h"
#include "esc/wire/api/describe_producers.h"
#include "esc/wire/api/describe_quorum.h"
#include "esc/wire/api/describe_refusals.h"
#include "esc/wire/api/describe_topic_partitions.h"
#include "esc/wire/api/describe_transactions.h"
#include "esc/wire/api/describe_user_scram_credentials.h"
#include "esc/wire/api/describe_users.h"
#include "esc/wire/api/elect_leaders.h"
#include "esc/wire/api/end_txn.h"
#include "esc/wire/api/export_users.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/find_coordinator.h"
#include "esc/wire/api/group_lag.h"
#include "esc/wire/api/heartbeat.h"
#include "esc/wire/api/incremental_alter_configs.h"
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/api/join_group.h"
#include "esc/wire/api/leave_group.h"
#include "esc/wire/api/list_config_resources.h"
#include "esc/wire/api/list_offsets.h"
#include "esc/wire/api/list_partition_reassignments.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/mirror_progress.h"
#include "esc/wire/api/move_replicas.h"
#include "esc/wire/api/node_status.h"
#include "esc/wire/api/offset_commit.h"
#include "esc/wire/api/offset_delete.h"
#include "esc/wire/api/offset_fetch.h"
#include "esc/wire/api/offset_for_leader_epoch.h"
#include "esc/wire/api/raise_groups.h"
#include "esc/wire/api/split_raft_group.h"
#include "esc/wire/api/sync_group.h"
#include "esc/wire/api/txn_offset_commit.h"
#include "esc/wire/api/update_features.h"
#include "esc/wire/api/upgrade.h"
#include "esc/wire/api/write_txn_markers.h"
#include "with_authorization.h"

namespace esc::broker::test {
namespace {

// A request, and what the client lacks.
struct Without {
  ApiKey api;
  std::vector<std::pair<ResourceType, Operation>> required_permissions;
  ErrorCode denial;
  std::function<ErrorCode()> ask;  // returns what the answer says of the resource
};

struct EachApi : WithRights {
  // Builds the call for an API whose response has a single top-level error code.
  template <class Reply, class Message>
  std::function<ErrorCode()> plain(Message message, std::int16_t version) {
    return [this, message, version] { return ask<Reply>(message, version).error_code; };
  }
  template <class Reply, class Message>
  std::function<ErrorCode()> of_partition(Message message, std::int16_t version) {
    return [this, message, version] {
      const auto answer = ask<Reply>(message, version);
      if constexpr (requires { answer.responses; })
        return answer.responses[0].partitions[0].error_code;
      else
        return answer.topics[0].partitions[0].error_code;
    };
  }
  template <class Reply, class Message>
  std::function<ErrorCode()> settings(std::int8_t type, std::string_view name, std::int16_t version) {
    return [this, type, name, version] {
      const std::array resources = {typename Message::Resource{.resource_type = type, .resource_name = name}};
      Message message;
      message.resources = resources;
      if constexpr (requires { message.validate_only; }) message.validate_only = true;
      const auto answer = ask<Reply>(message, version);
      if constexpr (requires { answer.results; })
        return answer.results[0].error_code;
      else
        return answer.responses[0].error_code;
    };
  }

  std::vector<Without> of_topics();
  std::vector<Without> of_groups();
  std::vector<Without> of_transactions();
  std::vector<Without> of_settings();
  std::vector<Without> of_cluster();
};

std::vector<Without> EachApi::of_topics() {
  using enum Operation;
  constexpr ResourceType kTopic = ResourceType::topic;
  constexpr ErrorCode kRefusal = ErrorCode::topic_authorization_failed;
  static constexpr std::array<std::string_view, 1> kGone = {"gone"};
  auto commit = about_orders<wire::OffsetCommitRequest>();
  commit.group_id = "g";
  auto forget = about_orders<wire::OffsetDeleteRequest>();
  forget.group_id = "g";
  return {
      {ApiKey::produce,
       {{kTopic, write}},
       kRefusal,
       [this] {
         world.net.collected = kStranger;
         world.ask_produce({});
         return world.produced().error_code;
       }},
      {ApiKey::fetch,
       {{kTopic, read}},
       kRefusal,
       of_partition<wire::FetchResponse>(about_orders<wire::FetchRequest>(), 11)},
      {ApiKey::list_offsets,
       {{kTopic, describe}},
       kRefusal,
       of_partition<wire::ListOffsetsResponse>(about_orders<wire::ListOffsetsRequest>(), 7)},
      {ApiKey::offset_for_leader_epoch,
       {{kTopic, describe}, {ResourceType::cluster, cluster_action}},
       kRefusal,
       of_partition<wire::OffsetForLeaderEpochResponse>(about_orders<wire::OffsetForLeaderEpochRequest>(),
                                                        3)},
      {ApiKey::delete_records,
       {{kTopic, remove}},
       kRefusal,
       of_partition<wire::DeleteRecordsResponse>(about_orders<wire::DeleteRecordsRequest>(), 2)},
      {ApiKey::offset_commit,
       {{kTopic, read}},
       kRefusal,
       of_partition<wire::OffsetCommitResponse>(commit, 8)},
      {ApiKey::offset_delete,
       {{kTopic, read}},
       kRefusal,
       [this, forget] {
         const auto answer = ask<wire::OffsetDeleteResponse>(forget, 0);
         return answer.topics.empty() ? answer.error_code : answer.topics[0].partitions[0].error_code;
       }},
      {ApiKey::offset_fetch,
       {{kTopic, describe}},
       kRefusal,
       [this] {
         const std::array<std::int32_t, 1> partitions{};
         const std::array topics = {
             wire::OffsetFetchRequest::Topic{.name = "orders", .partition_indexes = partitions}};
         wire::OffsetFetchRequest request;
         request.group_id = "g";
         request.topics = topics;
         return ask<wire::OffsetFetchResponse>(request, 7).topics[0].partitions[0].error_code;
       }},
      {ApiKey::metadata,
       {{kTopic, describe}},
       kRefusal,
       [this] {
         const std::array topics = {wire::MetadataRequest::Topic{.name = "orders"}};
         wire::MetadataRequest request;
         request.topics = topics;
         return ask<wire::MetadataResponse>(request, 9).topics[0].error_code;
       }},
      {ApiKey::describe_topic_partitions,
       {{kTopic, describe}},
       kRefusal,
       [this] {
         const std::array topics = {wire::DescribeTopicPartitionsRequest::Topic{.name = "orders"}};
         wire::DescribeTopicPartitionsRequest request;
         request.topics = topics;
         return ask<wire::DescribeTopicPartitionsResponse>(request, 0).topics[0].error_code;
       }},
      {ApiKey::describe_producers,
       {{kTopic, read}},
       kRefusal,
       [this] {
         const std::array<std::int32_t, 1> partitions{};
         const std::array topics = {
             wire::DescribeProducersRequest::Topic{.name = "orders", .partition_indexes = partitions}};
         const wire::DescribeProducersRequest request{.topics = topics};
         return ask<wire::DescribeProducersResponse>(request, 0).topics[0].partitions[0].error_code;
       }},
      {ApiKey::create_topics,
       {{kTopic, create}, {ResourceType::cluster, create}},
       kRefusal,
       [this] {
         const std::array topics = {
             wire::CreateTopicsRequest::Topic{.name = "new", .num_partitions = 1, .replication_factor = -1}};
         wire::CreateTopicsRequest request;
         request.topics = topics;
         request.validate_only = true;
         return ask<wire::CreateTopicsResponse>(request, 7).topics[0].error_code;
       }},
      {ApiKey::create_partitions,
       {{kTopic, alter}},
       kRefusal,
       [this] {
         const std::array topics = {wire::CreatePartitionsRequest::Topic{.name = "gone", .count = 2}};
         wire::CreatePartitionsRequest request;
         request.topics = topics;
         return ask<wire::CreatePartitionsResponse>(request, 3).results[0].error_code;
       }},
      {ApiKey::delete_topics,
       {{kTopic, remove}, {ResourceType::cluster, remove}},
       kRefusal,
       [this] {
         // The topic must exist, or a client with Describe permission gets an unknown-topic error.
         const std::array topics = {wire::CreateTopicsRequest::Topic{
             .name = kGone[0], .num_partitions = 1, .replication_factor = -1}};
         (void)by<wire::CreateTopicsResponse>(kAdministrator, wire::CreateTopicsRequest{.topics = topics}, 7);
         wire::DeleteTopicsRequest request;
         request.topic_names = kGone;
         return ask<wire::DeleteTopicsResponse>(request, 5).responses[0].error_code;
       }},
  };
}

std::vector<Without> EachApi::of_groups() {
  using enum Operation;
  constexpr ResourceType kGroup = ResourceType::group;
  constexpr ErrorCode kRefusal = ErrorCode::group_authorization_failed;
  static constexpr std::array<std::string_view, 1> kNames = {"g"};
  static constexpr std::array<std::string_view, 1> kOrders = {"orders"};
  auto commit = about_orders<wire::OffsetCommitRequest>();
  auto forget = about_orders<wire::OffsetDeleteRequest>();
  wire::ConsumerGroupHeartbeatRequest consumer;
  wire::OffsetFetchRequest fetch;
  wire::JoinGroupRequest join;
  wire::SyncGroupRequest sync;
  wire::HeartbeatRequest heartbeat;
  wire::LeaveGroupRequest leave;
  wire::GroupLagRequest lag;
  commit.group_id = forget.group_id = consumer.group_id = fetch.group_id = join.group_id = sync.group_id =
      heartbeat.group_id = leave.group_id = lag.group_id = "g";
  consumer.subscribed_topic_names = kOrders;
  return {
      {ApiKey::join_group, {{kGroup, read}}, kRefusal, plain<wire::JoinGroupResponse>(join, 5)},
      {ApiKey::sync_group, {{kGroup, read}}, kRefusal, plain<wire::SyncGroupResponse>(sync, 3)},
      {ApiKey::heartbeat, {{kGroup, read}}, kRefusal, plain<wire::HeartbeatResponse>(heartbeat, 3)},
      {ApiKey::leave_group, {{kGroup, read}}, kRefusal, plain<wire::LeaveGroupResponse>(leave, 2)},
      {ApiKey::offset_commit,
       {{kGroup, read}},
       kRefusal,
       of_partition<wire::OffsetCommitResponse>(commit, 8)},
      {ApiKey::consumer_group_heartbeat,
       {{kGroup, read}},
       kRefusal,
       plain<wire::ConsumerGroupHeartbeatResponse>(consumer, 1)},
      {ApiKey::consumer_group_heartbeat,
       {{ResourceType::topic, describe}},
       ErrorCode::topic_authorization_failed,
       plain<wire::ConsumerGroupHeartbeatResponse>(consumer, 1)},
      {ApiKey::offset_fetch, {{kGroup, describe}}, kRefusal, plain<wire::OffsetFetchResponse>(fetch, 7)},
      {ApiKey::group_lag, {{kGroup, describe}}, kRefusal, plain<wire::GroupLagResponse>(lag, 0)},
      {ApiKey::find_coordinator,
       {{kGroup, describe}},
       kRefusal,
       plain<wire::FindCoordinatorResponse>(wire::FindCoordinatorRequest{.key = "g"}, 3)},
      {ApiKey::describe_groups,
       {{kGroup, describe}},
       kRefusal,
       [this] {
         const wire::DescribeGroupsRequest request{.groups = kNames};
         return ask<wire::DescribeGroupsResponse>(request, 5).groups[0].error_code;
       }},
      {ApiKey::consumer_group_describe,
       {{kGroup, describe}},
       kRefusal,
       [this] {
         const wire::ConsumerGroupDescribeRequest request{.group_ids = kNames};
         return ask<wire::ConsumerGroupDescribeResponse>(request, 0).groups[0].error_code;
       }},
      {ApiKey::delete_groups,
       {{kGroup, remove}},
       kRefusal,
       [this] {
         const wire::DeleteGroupsRequest request{.groups_names = kNames};
         return ask<wire::DeleteGroupsResponse>(request, 2).results[0].error_code;
       }},
      {ApiKey::offset_delete, {{kGroup, remove}}, kRefusal, plain<wire::OffsetDeleteResponse>(forget, 0)},
      {ApiKey::describe_transactions,
       {{ResourceType::transactional_id, describe}},
       ErrorCode::transactional_id_authorization_failed,
       [this] {
         const wire::DescribeTransactionsRequest request{.transactional_ids = kNames};
         return ask<wire::DescribeTransactionsResponse>(request, 0).transaction_states[0].error_code;
       }},
  };
}

std::vector<Without> EachApi::of_transactions() {
  using enum Operation;
  constexpr ResourceType kId = ResourceType::transactional_id;
  constexpr ErrorCode kRefusal = ErrorCode::transactional_id_authorization_failed;
  static constexpr std::array<std::int32_t, 1> kFirst{};
  const auto add_partitions = [this] {
    const std::array topics = {wire::AddPartitionsToTxnRequest::Topic{"orders", kFirst}};
    const wire::AddPartitionsToTxnRequest request{.transactional_id = "t", .topics = topics};
    return ask<wire::AddPartitionsToTxnResponse>(request, 3).topics[0].partitions[0].error_code;
  };
  const auto add_offsets = plain<wire::AddOffsetsToTxnResponse>(
      wire::AddOffsetsToTxnRequest{.transactional_id = "t", .group_id = "g"}, 3);
  const auto commit = [this] {
    const std::array<wire::TxnOffsetCommitRequest::Partition, 1> partitions{};
    const std::array topics = {wire::TxnOffsetCommitRequest::Topic{"orders", partitions}};
    const wire::TxnOffsetCommitRequest request{.transactional_id = "t", .group_id = "g", .topics = topics};
    return ask<wire::TxnOffsetCommitResponse>(request, 3).topics[0].partitions[0].error_code;
  };
  const auto produce = [this] {
    const std::array<wire::ProduceRequest::Partition, 1> partitions{};
    const std::array topics = {wire::ProduceRequest::Topic{.name = "orders", .partition_data = partitions}};
    const wire::ProduceRequest request{.transactional_id = "t", .acks = -1, .topic_data = topics};
    return ask<wire::ProduceResponse>(request, 9).responses[0].partition_responses[0].error_code;
  };
  const auto abort = [this] {
    const std::array topics = {wire::WriteTxnMarkersRequest::Topic{"orders", kFirst}};
    const std::array markers = {wire::WriteTxnMarkersRequest::Marker{.topics = topics}};
    return ask<wire::WriteTxnMarkersResponse>(wire::WriteTxnMarkersRequest{markers}, 1)
        .markers[0]
        .topics[0]
        .partitions[0]
        .error_code;
  };
  return {
      {ApiKey::find_coordinator,
       {{kId, describe}},
       kRefusal,
       plain<wire::FindCoordinatorResponse>(wire::FindCoordinatorRequest{.key = "t", .key_type = 1}, 3)},
      {ApiKey::init_producer_id,
       {{kId, write}},
       kRefusal,
       plain<wire::InitProducerIdResponse>(wire::InitProducerIdRequest{.transactional_id = "t"}, 4)},
      {ApiKey::produce, {{kId, write}}, kRefusal, produce},
      {ApiKey::add_partitions_to_txn, {{kId, write}}, kRefusal, add_partitions},
      {ApiKey::add_partitions_to_txn,
       {{ResourceType::topic, write}},
       ErrorCode::topic_authorization_failed,
       add_partitions},
      {ApiKey::add_offsets_to_txn, {{kId, write}}, kRefusal, add_offsets},
      {ApiKey::add_offsets_to_txn,
       {{ResourceType::group, read}},
       ErrorCode::group_authorization_failed,
       add_offsets},
      {ApiKey::txn_offset_commit, {{kId, write}}, kRefusal, commit},
      {ApiKey::txn_offset_commit,
       {{ResourceType::group, read}},
       ErrorCode::group_authorization_failed,
       commit},
      {ApiKey::txn_offset_commit,
       {{ResourceType::topic, read}},
       ErrorCode::topic_authorization_failed,
       commit},
      {ApiKey::end_txn,
       {{kId, write}},
       kRefusal,
       plain<wire::EndTxnResponse>(wire::EndTxnRequest{.transactional_id = "t"}, 3)},
      {ApiKey::write_txn_markers,
       {{ResourceType::cluster, alter}, {ResourceType::cluster, cluster_action}},
       ErrorCode::cluster_authorization_failed,
       abort},
  };
}

std::vector<Without> EachApi::of_settings() {
  struct Kind {
    std::int8_t number;
    std::string_view name;
    ResourceType type;
    ErrorCode denial;
  };
  std::vector<Without> all;
  for (const Kind& kind :
       {Kind{kTopicSettings, "orders", ResourceType::topic, ErrorCode::topic_authorization_failed},
        Kind{kGroupSettings, "g", ResourceType::group, ErrorCode::group_authorization_failed},
        Kind{kNodeSettings, "", ResourceType::cluster, ErrorCode::cluster_authorization_failed}}) {
    all.push_back(
        {ApiKey::describe_configs,
         {{kind.type, Operation::describe_configs}},
         kind.denial,
         settings<wire::DescribeConfigsResponse, wire::DescribeConfigsRequest>(kind.number, kind.name, 4)});
    all.push_back(
        {ApiKey::alter_configs,
         {{kind.type, Operation::alter_configs}},
         kind.denial,
         settings<wire::AlterConfigsResponse, wire::AlterConfigsRequest>(kind.number, kind.name, 2)});
    all.push_back({ApiKey::incremental_alter_configs,
                   {{kind.type, Operation::alter_configs}},
                   kind.denial,
                   settings<wire::IncrementalAlterConfigsResponse, wire::IncrementalAlterConfigsRequest>(
                       kind.number, kind.name, 1)});
  }
  return all;
}

std::vector<Without> EachApi::of_cluster() {
  using enum Operation;
  std::vector<Without> needs;
  const auto add = [&needs](ApiKey api, Operation operation, std::function<ErrorCode()> asked) {
    needs.push_back({api,
                     {{ResourceType::cluster, operation}},
                     ErrorCode::cluster_authorization_failed,
                     std::move(asked)});
  };
  wire::ElectLeadersRequest elect;
  elect.topic_partitions.emplace();  // none
  add(ApiKey::describe_acls, describe, plain<wire::DescribeAclsResponse>(wire::DescribeAclsRequest{}, 3));
  add(ApiKey::describe_log_dirs, describe,
      plain<wire::DescribeLogDirsResponse>(wire::DescribeLogDirsRequest{}, 4));
  add(ApiKey::describe_nodes, describe, plain<wire::DescribeNodesResponse>(wire::DescribeNodesRequest{}, 0));
  add(ApiKey::describe_quorum, describe,
      plain<wire::DescribeQuorumResponse>(wire::DescribeQuorumRequest{}, 2));
  add(ApiKey::describe_user_scram_credentials, describe,
      plain<wire::DescribeUserScramCredentialsResponse>(wire::DescribeUserScramCredentialsRequest{}, 0));
  add(ApiKey::describe_refusals, describe,
      plain<wire::DescribeRefusalsResponse>(wire::DescribeRefusalsRequest{}, 0));
  add(ApiKey::describe_users, describe, plain<wire::DescribeUsersResponse>(wire::DescribeUsersRequest{}, 0));
  add(ApiKey::list_partition_reassignments, describe,
      plain<wire::ListPartitionReassignmentsResponse>(wire::ListPartitionReassignmentsRequest{}, 0));
  add(ApiKey::node_status, describe, plain<wire::NodeStatusResponse>(wire::NodeStatusRequest{}, 0));
  add(ApiKey::describe_mirrors, alter,
      plain<wire::DescribeMirrorsResponse>(wire::DescribeMirrorsRequest{}, 0));
  add(ApiKey::mirror_progress, alter,
      plain<wire::MirrorProgressResponse>(wire::MirrorProgressRequest{"m"}, 0));
  add(ApiKey::upgrade, describe, plain<wire::UpgradeResponse>(wire::UpgradeRequest{}, 0));
  add(ApiKey::describe_client_quotas, describe_configs,
      plain<wire::DescribeClientQuotasResponse>(wire::DescribeClientQuotasRequest{}, 1));
  add(ApiKey::alter_client_quotas, alter_configs, [this] {
    const std::array<wire::AlterClientQuotasRequest::Entry, 1> entries{};
    wire::AlterClientQuotasRequest request;
    request.entries = entries;
    return ask<wire::AlterClientQuotasResponse>(request, 1).entries[0].error_code;
  });
  add(ApiKey::list_config_resources, describe_configs,
      plain<wire::ListConfigResourcesResponse>(wire::ListConfigResourcesRequest{}, 1));
  add(ApiKey::alter_nodes, alter, plain<wire::AlterNodesResponse>(wire::AlterNodesRequest{}, 0));
  add(ApiKey::alter_partition_reassignments, alter,
      plain<wire::AlterPartitionReassignmentsResponse>(wire::AlterPartitionReassignmentsRequest{}, 0));
  add(ApiKey::describe_clients, alter,
      plain<wire::DescribeClientsResponse>(wire::DescribeClientsRequest{}, 0));
  add(ApiKey::elect_leaders, alter, plain<wire::ElectLeadersResponse>(elect, 2));
  add(ApiKey::move_replicas, alter, plain<wire::MoveReplicasResponse>(wire::MoveReplicasRequest{}, 0));
  add(ApiKey::split_raft_group, alter, plain<wire::SplitRaftGroupResponse>(wire::SplitRaftGroupRequest{}, 0));
  add(ApiKey::raise_groups, alter, plain<wire::RaiseGroupsResponse>(wire::RaiseGroupsRequest{}, 0));
  add(ApiKey::update_features, alter, plain<wire::UpdateFeaturesResponse>(wire::UpdateFeaturesRequest{}, 1));
  add(ApiKey::create_acls, alter, [this] { return EachApi::create({}, kStranger); });
  add(ApiKey::delete_acls, alter, [this] {
    const std::array<wire::AclFilter, 1> filters{};
    const wire::DeleteAclsRequest request{.filters = filters};
    return ask<wire::DeleteAclsResponse>(request, 3).filter_results[0].error_code;
  });
  needs.push_back({ApiKey::init_producer_id,
                   {{ResourceType::cluster, idempotent_write}, {ResourceType::topic, write}},
                   ErrorCode::cluster_authorization_failed,
                   plain<wire::InitProducerIdResponse>(wire::InitProducerIdRequest{}, 4)});
  return needs;
}

TEST_F(EachApi, no_acl_lets_a_client_change_mirrors_or_their_copies) {
  switch_on();
  allow_everything();
  constexpr ErrorCode kDenied = ErrorCode::cluster_authorization_failed;
  EXPECT_EQ(plain<wire::AlterMirrorResponse>(wire::AlterMirrorRequest{}, 0)(), kDenied);
  EXPECT_EQ(plain<wire::CopyTopicsResponse>(wire::CopyTopicsRequest{}, 0)(), kDenied);
  EXPECT_EQ(plain<wire::CopyRecordsResponse>(wire::CopyRecordsRequest{}, 0)(), kDenied);
  EXPECT_EQ(plain<wire::CopyOffsetsResponse>(wire::CopyOffsetsRequest{}, 0)(), kDenied);
  EXPECT_EQ(plain<wire::CopyAccessResponse>(wire::CopyAccessRequest{}, 0)(), kDenied);
  EXPECT_EQ(plain<wire::ExportUsersResponse>(wire::ExportUsersRequest{}, 0)(), kDenied);
}

TEST_F(EachApi, is_refused_without_its_right) {
  switch_on();
  allow_everything();
  // These APIs are open to all clients, filter their results, or are only for administrators or nodes.
  std::set<ApiKey> seen = {ApiKey::api_versions,      ApiKey::sasl_handshake,
                           ApiKey::sasl_authenticate, ApiKey::describe_cluster,
                           ApiKey::list_groups,       ApiKey::list_transactions,
                           ApiKey::alter_user,        ApiKey::alter_user_scram_credentials,
                           ApiKey::alter_mirror,      ApiKey::copy_topics,
                           ApiKey::copy_records,      ApiKey::copy_offsets,
                           ApiKey::copy_access,       ApiKey::export_users};
  for (const auto& some : {of_topics(), of_groups(), of_transactions(), of_settings(), of_cluster()}) {
    for (const Without& each : some) {
      SCOPED_TRACE(wire::api_info(each.api).name);
      seen.insert(each.api);
      EXPECT_NE(each.ask(), each.denial) << "with the right";
      for (const auto& [type, operation] : each.required_permissions)
        ASSERT_EQ(create(rule(Permission::deny, operation, type)), ErrorCode::none);
      EXPECT_EQ(each.ask(), each.denial);
      ASSERT_EQ(remove_all(Permission::deny), each.required_permissions.size());
    }
  }
  for (const wire::ApiInfo& api : wire::kApis) EXPECT_TRUE(seen.contains(api.key)) << api.name;
}

}  // namespace
}  // namespace esc::broker::test
