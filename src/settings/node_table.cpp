// The dynamic settings of nodes. They have Kafka's names, or the key of the configuration file if Kafka has
// no equivalent.
#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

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

NodeKeys keys_of_cluster() {
  return {
      NodeKey("auto.create.topics.enable", ESC_NODE(auto_create_topics), kBoolean,
              "Whether a topic is created automatically when a client first requests it",
              {.file_key = "topics.auto_create"}),
      NodeKey("num.partitions", ESC_NODE(default_partitions), count_in(1, 10'000),
              "Default number of partitions of a new topic", {.file_key = "topics.default_partitions"}),
      NodeKey(kReplicationFactorKey, replication_factor_field(), count_in(0, kFactorMax),
              "Number of replicas of each partition: 3 or 5. If it is not set, or 0 in the file, every node "
              "has every partition. The cluster stores the value once the files of all nodes have the same "
              "one. To change it later, run esctl balance --replicas",
              {.file_key = "topics.default_replication_factor",
               .rejects_node_value = true,
               .survives_replacement = true}),
      NodeKey("balance", ESC_NODE(balances), one_of(kOffOrOn),
              "With off, replicas move automatically only away from failed and decommissioned nodes",
              {.rejects_node_value = true}),
      NodeKey("balance.delay.ms", in_unit(kMillisecond, ESC_NODE(balance_delay)), millis_in(1'000, kYearMs),
              "How long a problem must last before the cluster moves or splits a Raft group",
              {.rejects_node_value = true}),
      NodeKey("kafka.authorization", ESC_NODE(authorization), one_of(kAuthorizationModes),
              "Whether ACLs are enforced. With observe, the node logs denials but allows the operations. The "
              "stricter of the file's value and the dynamic value applies",
              {.file_key = "kafka.authorization",
               .decides_access = true,
               .rejects_node_value = true,
               .survives_replacement = true,
               .file_is_minimum = true}),
      NodeKey("kafka.when_isolated", ESC_NODE(serves_cut_off), one_of(kIsolationModes),
              "How a node treats clients that need authentication or authorization after 5 seconds without "
              "contact with the controller. With serve, it uses users and ACLs that may be out of date",
              {.decides_access = true, .rejects_node_value = true, .survives_replacement = true}),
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
  for (NodeKey& key : keys) key.scope = Scope::cluster;
  std::ranges::move(keys_of_one_node(), std::back_inserter(keys));
  for (const TopicKey& key : topic_keys()) {
    if (!key.node_name.empty()) keys.push_back(key_within(&NodeSettings::topic_defaults, key, key.node_name));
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
