// The dynamic settings of nodes. They have Kafka's names, or the key of the configuration file if Kafka has
// no equivalent.
#include <algorithm>
#include <iterator>
#include <set>
#include <utility>
#include <vector>

#include "esc/auth/user_group.h"
#include "esc/base/quantity.h"
#include "esc/settings/node_settings.h"
#include "esc/settings/table.h"
#include "internal.h"

#define ESC_NODE(member) ESC_FIELD(NodeSettings, member)

namespace esc::settings {
namespace {

using NodeKeys = std::vector<NodeKey>;

constexpr std::int64_t kYearMs = 31'536'000'000;
constexpr std::array<std::string_view, 2> kOffOrOn = {"off", "on"};
constexpr std::array<std::string_view, 2> kIsolationModes = {"refuse", "serve"};
constexpr std::array<std::string_view, 3> kAuthorizationModes = {"off", "observe", "on"};
constexpr std::array<std::string_view, 3> kLinkPolicies = {"off", "prefer", "require"};
constexpr std::array<std::string_view, 4> kLogLevels = {"error", "warn", "info", "debug"};

// obs::LogLevel has the opposite order.
Field<NodeSettings> log_level_field() {
  constexpr std::int64_t kLast = kLogLevels.size() - 1;
  return {[](const NodeSettings& node) { return kLast - std::to_underlying(node.log_level); },
          [](NodeSettings& node, std::int64_t index) {
            node.log_level = static_cast<obs::LogLevel>(kLast - index);
          }};
}

Field<NodeSettings> replication_factor_field() {
  Field<NodeSettings> field = ESC_NODE(replication_factor);
  field.set_text = [](NodeSettings& node, std::string_view value) -> Status {
    const std::int64_t factor = parse_integer(value).value_or(0);
    if (!is_replication_factor(factor)) return must_be("3 or 5");
    node.replication_factor = static_cast<std::uint8_t>(factor);
    return {};
  };
  return field;
}

Field<NodeSettings> node_budget_field() {
  Field<NodeSettings> field = in_unit(kMicrosecond, ESC_NODE(latency_budget));
  field.text = [](const NodeSettings& node) { return latency_budget_text(node.latency_budget); };
  field.set_text = [](NodeSettings& node, std::string_view value) {
    return set_latency_budget(node.latency_budget, value);
  };
  return field;
}

// The names are sorted, so that equal lists have the same text.
Status set_administrators(NodeSettings& node, std::string_view value) {
  auto groups = auth::parse_group_principals(value);
  if (!groups) {
    return fail(Errc::invalid_argument,
                groups.error().message + ". For a single user, run esctl user alter NAME --administrator");
  }
  const std::set<std::string> sorted(groups->begin(), groups->end());
  node.administrator_groups.assign(sorted.begin(), sorted.end());
  return {};
}
std::string administrators(const NodeSettings& node) {
  std::string text;
  for (const std::string& principal : auth::group_principals(node.administrator_groups))
    text += (text.empty() ? "" : ";") + principal;
  return text;
}

// Nodes of release 0.4.0 would ignore a dynamic value of these keys, and let any client with AlterConfigs set
// it.
NodeKeys formerly_static(NodeKeys keys) {
  for (NodeKey& key : keys) {
    key.file_key = key.name;
    key.dynamic_since = kLevelOfPolicy;
  }
  return keys;
}

NodeKeys security_keys() {
  constexpr Definition kProtection = {
      .decides_access = true, .survives_replacement = true, .file_is_minimum = true};
  return formerly_static({
      NodeKey("kafka.administrators", {.text = administrators, .set_text = set_administrators}, kText,
              "User groups whose members are administrators, separated by semicolons: Group:ops;Group:sre",
              {.merge = Merge::common,
               .kafka_names = {"super.users"},
               .decides_access = true,
               .survives_replacement = true}),
      NodeKey("audit.log", ESC_NODE(audit), kBoolean,
              "Write audit records to the server log, regardless of log.level. They cover authentication, "
              "denied requests, and changes to users, ACLs, settings and topics, with the principal and the "
              "client address",
              kProtection),
      NodeKey("audit.topic", ESC_NODE(audit_topic), kBoolean,
              "Also write audit records to the topic __audit, which is read-only for clients. This key "
              "implies audit.log",
              kProtection),
      NodeKey("peer.tls", ESC_NODE(peer_tls), one_of(kLinkPolicies),
              "TLS between the nodes, based on the cluster secret. With prefer, a node uses TLS if the other "
              "node supports it. With require, it rejects unencrypted connections",
              kProtection),
  });
}

NodeKeys coordinator_keys() {
  return formerly_static({
      NodeKey("tuning.consumer_groups.initial_rebalance_delay_ms",
              ESC_NODE(consumer_groups.initial_rebalance_delay_ms), millis_in(0, 300'000),
              "Delay of an empty consumer group's first rebalance, so that more members can join",
              {.kafka_names = {"group.initial.rebalance.delay.ms"}}),
      NodeKey("tuning.consumer_groups.session_timeout_min_ms",
              ESC_NODE(consumer_groups.session_timeout_min_ms), millis_in(1, 1'800'000),
              "Minimum session timeout that a consumer may request",
              {.merge = Merge::smallest, .kafka_names = {"group.min.session.timeout.ms"}}),
      NodeKey("tuning.consumer_groups.session_timeout_max_ms",
              ESC_NODE(consumer_groups.session_timeout_max_ms), millis_in(1'000, 86'400'000),
              "Maximum session timeout that a consumer may request",
              {.kafka_names = {"group.max.session.timeout.ms"}}),
      NodeKey("tuning.consumer_groups.members_max", ESC_NODE(consumer_groups.members_max),
              count_in(1, 100'000), "Maximum number of members in a consumer group",
              {.kafka_names = {"group.max.size"}}),
      NodeKey("tuning.consumer_groups.groups_max", ESC_NODE(consumer_groups.groups_max),
              count_in(1, 1'000'000), "Maximum number of consumer groups that one Raft group coordinates"),
      NodeKey("tuning.consumer_groups.state_bytes_max", ESC_NODE(consumer_groups.state_bytes_max),
              bytes_in(kMiB, 128 * kMiB),
              "Memory limit per Raft group for consumer group members and offsets. Above it, the "
              "coordinator rejects offset commits"),
      NodeKey("tuning.consumer_groups.offsets_retention_ms", ESC_NODE(consumer_groups.offsets_retention_ms),
              millis_in(1'000, kMillisecondsMax),
              "Retention time of committed offsets after a consumer group becomes empty",
              {.kafka_names = {"offsets.retention.minutes"}, .decides_cleanup = true}),
      NodeKey("tuning.transactions.timeout_max_ms", ESC_NODE(transactions.timeout_max_ms),
              millis_in(1'000, kInt32Max), "Maximum transaction.timeout.ms that a producer may request",
              {.kafka_names = {"transaction.max.timeout.ms"}}),
      NodeKey("tuning.transactions.id_expiration_ms", ESC_NODE(transactions.id_expiration_ms),
              millis_in(1'000, kMillisecondsMax), "Time after which an unused transactional id expires",
              {.kafka_names = {"transactional.id.expiration.ms"}, .decides_cleanup = true}),
      NodeKey("tuning.transactions.state_bytes_max", ESC_NODE(transactions.state_bytes_max),
              bytes_in(64 * kKiB, 64 * kMiB),
              "Memory limit per Raft group for transactional ids. Above it, the coordinator evicts idle "
              "ids, oldest first",
              {.decides_cleanup = true}),
  });
}

NodeKeys keys_of_cluster() {
  return {
      NodeKey("auto.create.topics.enable", ESC_NODE(auto_create_topics), kBoolean,
              "Whether a topic is created automatically when a client first requests it",
              {.merge = Merge::smallest, .file_key = "topics.auto_create"}),
      NodeKey("num.partitions", ESC_NODE(default_partitions), count_in(1, 10'000),
              "Default number of partitions of a new topic", {.file_key = "topics.default_partitions"}),
      NodeKey(kReplicationFactorKey, replication_factor_field(), count_in(0, kFactorMax),
              "Number of replicas of each partition: 3 or 5. If it is not set, or 0 in the file, every node "
              "has every partition. The cluster stores the value once the files of all nodes have the same "
              "one. To change it later, run esctl balance --replicas",
              {.merge = Merge::none,
               .file_key = "topics.default_replication_factor",
               .survives_replacement = true}),
      NodeKey("balance", ESC_NODE(balances), one_of(kOffOrOn),
              "With off, replicas move automatically only away from failed and decommissioned nodes"),
      NodeKey("balance.delay.ms", in_unit(kMillisecond, ESC_NODE(balance_delay)), millis_in(1'000, kYearMs),
              "How long a problem must last before the cluster moves or splits a Raft group"),
      NodeKey("kafka.authorization", ESC_NODE(authorization), one_of(kAuthorizationModes),
              "Whether ACLs are enforced. With observe, the node logs denials but allows the operations. The "
              "stricter of the file's value and the dynamic value applies",
              {.file_key = "kafka.authorization",
               .decides_access = true,
               .survives_replacement = true,
               .file_is_minimum = true}),
      NodeKey("kafka.when_isolated", ESC_NODE(serves_cut_off), one_of(kIsolationModes),
              "How a node treats clients that need authentication or authorization after 5 seconds without "
              "contact with the controller. With serve, it uses users and ACLs that may be out of date",
              {.decides_access = true, .survives_replacement = true}),
      NodeKey("tuning.limits.topics_max", ESC_NODE(topics_max), count_in(1, 1'000'000),
              "Maximum number of topics in the cluster", {.file_key = "tuning.limits.topics_max"}),
      NodeKey("tuning.limits.partitions_max", ESC_NODE(partitions_max), count_in(1, 1'000'000),
              "Maximum number of partitions in the cluster", {.file_key = "tuning.limits.partitions_max"}),
  };
}

NodeKeys keys_of_one_node() {
  NodeKeys keys = {
      NodeKey("connections.max.idle.ms", in_unit(kMillisecond, ESC_NODE(connection_idle)),
              or_unlimited(millis_in(1'000, kYearMs)),
              "Time after which the node closes an idle client connection; -1 means no limit. A connection "
              "that waits for a response is not idle",
              {.file_key = "tuning.limits.connection_idle_ms"}),
      NodeKey("log.level", log_level_field(), one_of(kLogLevels),
              "Lowest severity that the node writes to the server log", {.file_key = "log.level"}),
      NodeKey(kLatencyBudgetKey, node_budget_field(), kLatencyBudgetType,
              "Time inside the node that 99 % of all its produce requests should not exceed; it is only "
              "monitored, and 0 means no budget",
              {.file_key = "node.latency_budget_us",
               .file_type = micros_in(0, kLatencyBudgetMax / kMicrosecond)}),
      NodeKey("tuning.copy.bytes_per_second", ESC_NODE(copy_bytes_per_second), bytes_in(kMiB, 1024 * kGiB),
              "Rate at which this node copies a replica to a node that is new or far behind. The node adds "
              "the Raft group's write rate, and sends one copy at a time",
              {.file_key = "tuning.copy.bytes_per_second"}),
  };
  // `kafka-reassign-partitions --throttle` sets and removes these, but lagging followers are throttled
  // automatically.
  for (const char* const name : {"follower.replication.throttled.rate", "leader.replication.throttled.rate",
                                 "replica.alter.log.dirs.io.max.bytes.per.second"})
    keys.push_back(NodeKey(name, {}, bytes_in(0, kInt64Max), "No effect", {.has_effect = false}));
  return keys;
}

NodeKeys make_node_keys() {
  NodeKeys keys = keys_of_cluster();
  std::ranges::move(security_keys(), std::back_inserter(keys));
  std::ranges::move(coordinator_keys(), std::back_inserter(keys));
  for (NodeKey& key : keys) key.scope = Scope::cluster;
  std::ranges::move(keys_of_one_node(), std::back_inserter(keys));
  for (const TopicKey& key : topic_keys()) {
    if (!key.node_name.empty()) keys.push_back(key_within(&NodeSettings::topic_defaults, key, key.node_name));
  }
  for (const GroupKey& key : group_keys()) {
    if (!key.node_name.empty()) keys.push_back(key_within(&NodeSettings::group_defaults, key, key.node_name));
  }
  return keys;
}

}  // namespace

std::span<const NodeKey> node_keys() {
  static const NodeKeys keys = make_node_keys();
  return keys;
}

}  // namespace esc::settings

#undef ESC_NODE
