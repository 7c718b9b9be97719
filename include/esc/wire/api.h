// The table of supported APIs with their keys and versions. It determines the ApiVersions response, the
// header version of every message, the versions that the decoders accept, and the broker's handlers. Source:
// the message definitions of Apache Kafka (clients/src/main/resources/common/message).
#pragma once

#include <array>
#include <cstdint>
#include <limits>
#include <span>
#include <string_view>

namespace esc::wire {

// The columns are name, Kafka's name, key, min, max, flexible_from and min_advertised (see ApiInfo). Rows are
// sorted by key. Keys from 20000 are private APIs of this project and are never advertised. The broker
// handles each API in handle_<name>.
//
// Produce advertises version 0 although versions 0-2 are rejected, because librdkafka 2.0 disables
// compression if the minimum is above 2. JoinGroup keeps version 0 for a similar reason.
//
// clang-format off
#define ESC_APIS(api)                                                                                \
  api(produce,                       "Produce",                         0, 3, 13,              9, 0) \
  api(fetch,                         "Fetch",                           1, 4, 18,             12, 4) \
  api(list_offsets,                  "ListOffsets",                     2, 1, 11,              6, 1) \
  api(metadata,                      "Metadata",                        3, 0, 13,              9, 0) \
  api(offset_commit,                 "OffsetCommit",                    8, 2, 10,              8, 2) \
  api(offset_fetch,                  "OffsetFetch",                     9, 1, 10,              6, 1) \
  api(find_coordinator,              "FindCoordinator",                10, 0,  6,              3, 0) \
  api(join_group,                    "JoinGroup",                      11, 0,  9,              6, 0) \
  api(heartbeat,                     "Heartbeat",                      12, 0,  4,              4, 0) \
  api(leave_group,                   "LeaveGroup",                     13, 0,  5,              4, 0) \
  api(sync_group,                    "SyncGroup",                      14, 0,  5,              4, 0) \
  api(describe_groups,               "DescribeGroups",                 15, 0,  6,              5, 0) \
  api(list_groups,                   "ListGroups",                     16, 0,  5,              3, 0) \
  api(sasl_handshake,                "SaslHandshake",                  17, 0,  1, kNeverFlexible, 0) \
  api(api_versions,                  "ApiVersions",                    18, 0,  5,              3, 0) \
  api(create_topics,                 "CreateTopics",                   19, 2,  7,              5, 2) \
  api(delete_topics,                 "DeleteTopics",                   20, 1,  6,              4, 1) \
  api(delete_records,                "DeleteRecords",                  21, 0,  2,              2, 0) \
  api(init_producer_id,              "InitProducerId",                 22, 0,  6,              2, 0) \
  api(offset_for_leader_epoch,       "OffsetForLeaderEpoch",           23, 2,  4,              4, 2) \
  api(add_partitions_to_txn,         "AddPartitionsToTxn",             24, 0,  3,              3, 0) \
  api(add_offsets_to_txn,            "AddOffsetsToTxn",                25, 0,  4,              3, 0) \
  api(end_txn,                       "EndTxn",                         26, 0,  5,              3, 0) \
  api(write_txn_markers,             "WriteTxnMarkers",                27, 1,  2,              1, 1) \
  api(txn_offset_commit,             "TxnOffsetCommit",                28, 0,  5,              3, 0) \
  api(describe_acls,                 "DescribeAcls",                   29, 1,  3,              2, 1) \
  api(create_acls,                   "CreateAcls",                     30, 1,  3,              2, 1) \
  api(delete_acls,                   "DeleteAcls",                     31, 1,  3,              2, 1) \
  api(describe_configs,              "DescribeConfigs",                32, 1,  4,              4, 1) \
  api(alter_configs,                 "AlterConfigs",                   33, 0,  2,              2, 0) \
  api(describe_log_dirs,             "DescribeLogDirs",                35, 1,  5,              2, 1) \
  api(sasl_authenticate,             "SaslAuthenticate",               36, 0,  2,              2, 0) \
  api(create_partitions,             "CreatePartitions",               37, 0,  3,              2, 0) \
  api(delete_groups,                 "DeleteGroups",                   42, 0,  3,              2, 0) \
  api(elect_leaders,                 "ElectLeaders",                   43, 0,  2,              2, 0) \
  api(incremental_alter_configs,     "IncrementalAlterConfigs",        44, 0,  1,              1, 0) \
  api(alter_partition_reassignments, "AlterPartitionReassignments",    45, 0,  1,              0, 0) \
  api(list_partition_reassignments,  "ListPartitionReassignments",     46, 0,  0,              0, 0) \
  api(offset_delete,                 "OffsetDelete",                   47, 0,  0, kNeverFlexible, 0) \
  api(describe_client_quotas,        "DescribeClientQuotas",           48, 0,  1,              1, 0) \
  api(alter_client_quotas,           "AlterClientQuotas",              49, 0,  1,              1, 0) \
  api(describe_user_scram_credentials, "DescribeUserScramCredentials", 50, 0,  0,              0, 0) \
  api(alter_user_scram_credentials,  "AlterUserScramCredentials",      51, 0,  0,              0, 0) \
  api(describe_quorum,               "DescribeQuorum",                 55, 0,  2,              0, 0) \
  api(update_features,               "UpdateFeatures",                 57, 0,  2,              0, 0) \
  api(describe_cluster,              "DescribeCluster",                60, 0,  2,              0, 0) \
  api(describe_producers,            "DescribeProducers",              61, 0,  0,              0, 0) \
  api(describe_transactions,         "DescribeTransactions",           65, 0,  0,              0, 0) \
  api(list_transactions,             "ListTransactions",               66, 0,  2,              0, 0) \
  api(consumer_group_heartbeat,      "ConsumerGroupHeartbeat",         68, 0,  1,              0, 0) \
  api(consumer_group_describe,       "ConsumerGroupDescribe",          69, 0,  1,              0, 0) \
  api(list_config_resources,         "ListConfigResources",            74, 0,  1,              0, 0) \
  api(describe_topic_partitions,     "DescribeTopicPartitions",        75, 0,  0,              0, 0) \
  api(node_status,                   "NodeStatus",                  20000, 0,  0,              0, 0) \
  api(group_lag,                     "GroupLag",                    20001, 0,  0,              0, 0) \
  api(describe_nodes,                "DescribeNodes",               20002, 0,  0,              0, 0) \
  api(alter_nodes,                   "AlterNodes",                  20003, 0,  0,              0, 0) \
  api(upgrade,                       "Upgrade",                     20004, 0,  0,              0, 0) \
  api(raise_groups,                  "RaiseGroups",                 20005, 0,  0,              0, 0) \
  api(describe_users,                "DescribeUsers",               20006, 0,  0,              0, 0) \
  api(alter_user,                    "AlterUser",                   20007, 0,  0,              0, 0) \
  api(describe_refusals,             "DescribeRefusals",            20008, 0,  0,              0, 0) \
  api(describe_clients,              "DescribeClients",             20009, 0,  0,              0, 0) \
  api(move_replicas,                 "MoveReplicas",                20010, 0,  0,              0, 0) \
  api(split_raft_group,              "SplitRaftGroup",              20011, 0,  0,              0, 0) \
  api(alter_mirror,                  "AlterMirror",                 20012, 0,  0,              0, 0) \
  api(describe_mirrors,              "DescribeMirrors",             20013, 0,  0,              0, 0) \
  api(mirror_progress,               "MirrorProgress",              20014, 0,  0,              0, 0) \
  api(copy_topics,                   "CopyTopics",                  20015, 0,  0,              0, 0) \
  api(copy_records,                  "CopyRecords",                 20016, 0,  0,              0, 0) \
  api(copy_offsets,                  "CopyOffsets",                 20017, 0,  0,              0, 0) \
  api(copy_access,                   "CopyAccess",                  20018, 0,  0,              0, 0) \
  api(export_users,                  "ExportUsers",                 20019, 0,  0,              0, 0)
// clang-format on

#define ESC_API_KEY(name, text, key, ...) name = key,
enum class ApiKey : std::int16_t { ESC_APIS(ESC_API_KEY) };
#undef ESC_API_KEY

// The flexible_from value of an API that has no flexible version.
inline constexpr std::int16_t kNeverFlexible = std::numeric_limits<std::int16_t>::max();

struct ApiInfo {
  ApiKey key;
  std::string_view name;
  std::int16_t min;             // lowest supported version
  std::int16_t max;             // highest supported version
  std::int16_t flexible_from;   // first flexible version (KIP-482)
  std::int16_t min_advertised;  // lowest version listed in ApiVersions; below `min` for Produce

  [[nodiscard]] constexpr bool supports(std::int16_t version) const {
    return version >= min && version <= max;
  }
  [[nodiscard]] constexpr bool flexible(std::int16_t version) const { return version >= flexible_from; }
  // Request headers are v1 or v2, and response headers v0 or v1. The ApiVersions response header is always
  // v0, so that a client can read it even if the server does not support the request's version (KIP-511).
  [[nodiscard]] constexpr int request_header_version(std::int16_t version) const {
    return flexible(version) ? 2 : 1;
  }
  [[nodiscard]] constexpr int response_header_version(std::int16_t version) const {
    return flexible(version) && key != ApiKey::api_versions ? 1 : 0;
  }
};

#define ESC_API_INFO(name, text, key, ...) ApiInfo{ApiKey::name, text, __VA_ARGS__},
inline constexpr std::array kApis = {ESC_APIS(ESC_API_INFO)};
#undef ESC_API_INFO

// Returns the entry for a received API key, or null if the key is unknown.
[[nodiscard]] constexpr const ApiInfo* find_api(std::int16_t key) {
  for (const ApiInfo& api : kApis) {
    if (static_cast<std::int16_t>(api.key) == key) return &api;
  }
  return nullptr;
}
// Returns the entry for a key that must be in the table.
[[nodiscard]] constexpr const ApiInfo& api_info(ApiKey key) {
  return *find_api(static_cast<std::int16_t>(key));
}

}  // namespace esc::wire
