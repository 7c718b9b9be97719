// Every message of the module, for tests that hold for all of them.
#pragma once

#include <string>

#include "esc/wire/api/add_offsets_to_txn.h"
#include "esc/wire/api/add_partitions_to_txn.h"
#include "esc/wire/api/alter_client_quotas.h"
#include "esc/wire/api/alter_configs.h"
#include "esc/wire/api/alter_mirror.h"
#include "esc/wire/api/alter_nodes.h"
#include "esc/wire/api/alter_partition_reassignments.h"
#include "esc/wire/api/alter_user.h"
#include "esc/wire/api/alter_user_scram_credentials.h"
#include "esc/wire/api/api_versions.h"
#include "esc/wire/api/consumer_group_describe.h"
#include "esc/wire/api/consumer_group_heartbeat.h"
#include "esc/wire/api/copy_access.h"
#include "esc/wire/api/copy_offsets.h"
#include "esc/wire/api/copy_records.h"
#include "esc/wire/api/copy_topics.h"
#include "esc/wire/api/create_acls.h"
#include "esc/wire/api/create_partitions.h"
#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/delete_acls.h"
#include "esc/wire/api/delete_groups.h"
#include "esc/wire/api/delete_records.h"
#include "esc/wire/api/delete_topics.h"
#include "esc/wire/api/describe_acls.h"
#include "esc/wire/api/describe_client_quotas.h"
#include "esc/wire/api/describe_clients.h"
#include "esc/wire/api/describe_cluster.h"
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
#include "esc/wire/api/list_groups.h"
#include "esc/wire/api/list_offsets.h"
#include "esc/wire/api/list_partition_reassignments.h"
#include "esc/wire/api/list_transactions.h"
#include "esc/wire/api/metadata.h"
#include "esc/wire/api/mirror_progress.h"
#include "esc/wire/api/move_replicas.h"
#include "esc/wire/api/node_status.h"
#include "esc/wire/api/offset_commit.h"
#include "esc/wire/api/offset_delete.h"
#include "esc/wire/api/offset_fetch.h"
#include "esc/wire/api/offset_for_leader_epoch.h"
#include "esc/wire/api/produce.h"
#include "esc/wire/api/raise_groups.h"
#include "esc/wire/api/sasl_authenticate.h"
#include "esc/wire/api/sasl_handshake.h"
#include "esc/wire/api/split_raft_group.h"
#include "esc/wire/api/sync_group.h"
#include "esc/wire/api/txn_offset_commit.h"
#include "esc/wire/api/update_features.h"
#include "esc/wire/api/upgrade.h"
#include "esc/wire/api/write_txn_markers.h"

namespace esc::wire::test {

// Kafka's name: "FetchRequest".
template <class Message>
std::string message_name() {
  return std::string(api_info(Message::kApi).name) + (Message::kIsRequest ? "Request" : "Response");
}

// Calls visit.template operator()<Message>() for each of Kafka's.
template <class Visit>
void for_each_message(Visit&& visit) {
  auto all = [&]<class... Message>() { (visit.template operator()<Message>(), ...); };
  all.template operator()<AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse,
                          DescribeUserScramCredentialsRequest, DescribeUserScramCredentialsResponse>();
  all.template operator()<AddOffsetsToTxnRequest, AddOffsetsToTxnResponse, AddPartitionsToTxnRequest,
                          AddPartitionsToTxnResponse, EndTxnRequest, EndTxnResponse, TxnOffsetCommitRequest,
                          TxnOffsetCommitResponse, WriteTxnMarkersRequest, WriteTxnMarkersResponse>();
  all.template operator()<
      ProduceRequest, ProduceResponse, FetchRequest, FetchResponse, ListOffsetsRequest, ListOffsetsResponse,
      MetadataRequest, MetadataResponse, OffsetCommitRequest, OffsetCommitResponse, OffsetFetchRequest,
      OffsetFetchResponse, FindCoordinatorRequest, FindCoordinatorResponse, JoinGroupRequest,
      JoinGroupResponse, HeartbeatRequest, HeartbeatResponse, LeaveGroupRequest, LeaveGroupResponse,
      SyncGroupRequest, SyncGroupResponse, ApiVersionsRequest, ApiVersionsResponse, CreateTopicsRequest,
      CreateTopicsResponse, DeleteTopicsRequest, DeleteTopicsResponse, InitProducerIdRequest,
      InitProducerIdResponse, DescribeConfigsRequest, DescribeConfigsResponse, CreatePartitionsRequest,
      CreatePartitionsResponse, DescribeClusterRequest, DescribeClusterResponse, AlterConfigsRequest,
      AlterConfigsResponse, DeleteRecordsRequest, DeleteRecordsResponse, DescribeLogDirsRequest,
      DescribeLogDirsResponse, IncrementalAlterConfigsRequest, IncrementalAlterConfigsResponse,
      OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse, DescribeGroupsRequest,
      DescribeGroupsResponse, ListGroupsRequest, ListGroupsResponse, DeleteGroupsRequest,
      DeleteGroupsResponse, OffsetDeleteRequest, OffsetDeleteResponse, ConsumerGroupHeartbeatRequest,
      ConsumerGroupHeartbeatResponse, ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse,
      AlterClientQuotasRequest, AlterClientQuotasResponse, AlterPartitionReassignmentsRequest,
      AlterPartitionReassignmentsResponse, CreateAclsRequest, CreateAclsResponse, DeleteAclsRequest,
      DeleteAclsResponse, DescribeAclsRequest, DescribeAclsResponse, DescribeClientQuotasRequest,
      DescribeClientQuotasResponse, DescribeProducersRequest, DescribeProducersResponse,
      DescribeQuorumRequest, DescribeQuorumResponse, DescribeTopicPartitionsRequest,
      DescribeTopicPartitionsResponse, DescribeTransactionsRequest, DescribeTransactionsResponse,
      ElectLeadersRequest, ElectLeadersResponse, ListConfigResourcesRequest, ListConfigResourcesResponse,
      ListPartitionReassignmentsRequest, ListPartitionReassignmentsResponse, ListTransactionsRequest,
      ListTransactionsResponse, SaslHandshakeRequest, SaslHandshakeResponse, SaslAuthenticateRequest,
      SaslAuthenticateResponse, UpdateFeaturesRequest, UpdateFeaturesResponse>();
}

// Those that Kafka does not have.
template <class Visit>
void for_each_own_message(Visit&& visit) {
  auto all = [&]<class... Message>() { (visit.template operator()<Message>(), ...); };
  all.template operator()<
      AlterNodesRequest, AlterNodesResponse, AlterUserRequest, AlterUserResponse, DescribeClientsRequest,
      DescribeClientsResponse, DescribeNodesRequest, DescribeNodesResponse, DescribeRefusalsRequest,
      DescribeRefusalsResponse, DescribeUsersRequest, DescribeUsersResponse, GroupLagRequest,
      GroupLagResponse, NodeStatusRequest, NodeStatusResponse, RaiseGroupsRequest, RaiseGroupsResponse,
      MoveReplicasRequest, MoveReplicasResponse, SplitRaftGroupRequest, SplitRaftGroupResponse,
      UpgradeRequest, UpgradeResponse, AlterMirrorRequest, AlterMirrorResponse, DescribeMirrorsRequest,
      DescribeMirrorsResponse, MirrorProgressRequest, MirrorProgressResponse, CopyTopicsRequest,
      CopyTopicsResponse, CopyRecordsRequest, CopyRecordsResponse, CopyOffsetsRequest, CopyOffsetsResponse,
      CopyAccessRequest, CopyAccessResponse, ExportUsersRequest, ExportUsersResponse>();
}

}  // namespace esc::wire::test
