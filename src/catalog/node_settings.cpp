#include "esc/catalog/node_settings.h"

#include <algorithm>
#include <array>
#include <optional>

#include "esc/base/quantity.h"
#include "esc/base/text.h"
#include "esc/catalog/replication_factor.h"
#include "esc/catalog/setting_names.h"
#include "esc/catalog/topic_keys.h"
#include "esc/migration/setting_names.h"
#include "esc/wire/api/group_lag.h"

namespace esc::catalog {
namespace {

using migration::standard_setting_name;
using Operation = ConfigChange::Operation;

constexpr std::int64_t kIdleMsMin = 1'000;
constexpr std::int64_t kIdleMsMax = 31'536'000'000;  // a year
constexpr std::int64_t kCountMax = 1'000'000;
constexpr std::size_t kShownMax = 200;
constexpr std::array<std::string_view, 2> kTruth = {"false", "true"};
constexpr std::array<std::string_view, 2> kOffOrOn = {"off", "on"};
constexpr std::array<std::string_view, 2> kCutOffWords = {"refuse", "serve"};
constexpr std::array<std::string_view, 3> kAuthorizationModes = {"off", "observe",
                                                                 "on"};  // Indexed by AuthorizationMode.
constexpr std::array<std::string_view, 4> kLevels = {"debug", "info", "warn",
                                                     "error"};  // Indexed by obs::LogLevel.

// `Access` is a captureless lambda from NodeOptions& to the field.
template <class Access>
constexpr NodeKey field(NodeKey key, Access) {
  key.get = [](const NodeOptions& options) {
    return static_cast<std::int64_t>(Access{}(const_cast<NodeOptions&>(options)));
  };
  key.set = [](NodeOptions& options, std::int64_t value) {
    auto& place = Access{}(options);
    place = static_cast<std::remove_reference_t<decltype(place)>>(value);
  };
  return key;
}

constexpr std::array kNodeKeys = {
    field({.name = "auto.create.topics.enable",
           .file_key = "topics.auto_create",
           .type = ConfigType::boolean,
           .words = kTruth,
           .documentation = "Whether a topic is created automatically when a client first requests it"},
          [](NodeOptions& options) -> auto& { return options.auto_create_topics; }),
    field({.name = kBalanceKey,
           .file_key = {},
           .type = ConfigType::string,
           .words = kOffOrOn,
           .documentation =
               "With off, replicas move automatically only away from failed and decommissioned nodes"},
          [](NodeOptions& options) -> auto& { return options.balances; }),
    NodeKey{.name = kBalanceDelayKey,
            .file_key = {},
            .type = ConfigType::int64,
            .min = 1'000,
            .max = kIdleMsMax,
            .get = [](const NodeOptions& options) { return options.balance_delay / kMillisecond; },
            .set = [](NodeOptions& options, std::int64_t ms) { options.balance_delay = ms * kMillisecond; },
            .documentation = "How long a problem must last before the cluster moves or splits a Raft group"},
    NodeKey{.name = "connections.max.idle.ms",
            .file_key = "tuning.limits.connection_idle_ms",
            .type = ConfigType::int64,
            .min = -1,
            .max = kIdleMsMax,
            .get = [](const NodeOptions& options) { return options.connection_idle / kMillisecond; },
            .set = [](NodeOptions& options,
                      std::int64_t value) { options.connection_idle = value * kMillisecond; },
            .documentation = "Idle connections are closed after this time; -1 disables the timeout"},
    field({.name = kReplicationFactorKey,
           .file_key = "topics.default_replication_factor",
           .documentation = "Number of replicas of each partition. If it is not set, the cluster moves no "
                            "replica by itself"},
          [](NodeOptions& options) -> auto& { return options.replication_factor; }),
    field({.name = kCutOffKey,
           .file_key = {},
           .type = ConfigType::string,
           .words = kCutOffWords,
           .documentation =
               "How a node treats clients that need authentication or authorization after 5 seconds without "
               "contact with the controller. With serve, it uses users and ACLs that may be out of date"},
          [](NodeOptions& options) -> auto& { return options.serves_cut_off; }),
    field({.name = kAuthorizationKey,
           .file_key = "kafka.authorization",
           .type = ConfigType::string,
           .words = kAuthorizationModes,
           .documentation =
               "Whether ACLs are enforced. With observe, the node logs denials but allows the operations"},
          [](NodeOptions& options) -> auto& { return options.authorization; }),
    field({.name = "log.level",
           .file_key = "log.level",
           .type = ConfigType::string,
           .words = kLevels,
           .documentation = "Lowest severity that the node writes to the server log"},
          [](NodeOptions& options) -> auto& { return options.log_level; }),
    field({.name = "num.partitions",
           .file_key = "topics.default_partitions",
           .min = 1,
           .max = 10'000,
           .documentation = "Default number of partitions of a new topic"},
          [](NodeOptions& options) -> auto& { return options.default_partitions; }),
    field({.name = kLatencyBudgetKey,
           .file_key = "node.latency_budget_us",
           .type = ConfigType::real,
           .documentation = "Time inside the node that 99 % of all its produce requests should not exceed; "
                            "it is only monitored, and 0 means no budget"},
          [](NodeOptions& options) -> auto& { return options.latency_budget; }),
    field({.name = "tuning.copy.bytes_per_second",
           .file_key = "tuning.copy.bytes_per_second",
           .type = ConfigType::int64,
           .min = kMiB,
           .max = 1024 * kGiB,
           .documentation =
               "Rate at which the node copies a replica to another node, on top of the write rate"},
          [](NodeOptions& options) -> auto& { return options.copy_bytes_per_second; }),
    field({.name = "tuning.limits.partitions_max",
           .file_key = "tuning.limits.partitions_max",
           .min = 1,
           .max = kCountMax,
           .documentation = "Maximum number of partitions in the cluster"},
          [](NodeOptions& options) -> auto& { return options.partitions_max; }),
    field({.name = "tuning.limits.topics_max",
           .file_key = "tuning.limits.topics_max",
           .min = 1,
           .max = kCountMax,
           .documentation = "Maximum number of topics in the cluster"},
          [](NodeOptions& options) -> auto& { return options.topics_max; }),
};
static_assert(std::ranges::is_sorted(kNodeKeys, {}, &NodeKey::name));

// Maps the name of a Kafka broker setting to the corresponding key of the configuration file.
struct Elsewhere {
  std::string_view kafka;
  std::string_view here;
};
constexpr std::array kElsewhere = {
    Elsewhere{"advertised.listeners", "kafka.advertise"},
    Elsewhere{"broker.id", "node.id"},
    Elsewhere{"broker.rack", "node.rack"},
    Elsewhere{"controller.quorum.voters", "cluster.nodes"},
    Elsewhere{"group.consumer.heartbeat.interval.ms", "tuning.consumer_groups.heartbeat_interval_ms"},
    Elsewhere{"group.consumer.session.timeout.ms", "tuning.consumer_groups.session_timeout_ms"},
    Elsewhere{"group.initial.rebalance.delay.ms", "tuning.consumer_groups.initial_rebalance_delay_ms"},
    Elsewhere{"group.max.session.timeout.ms", "tuning.consumer_groups.session_timeout_max_ms"},
    Elsewhere{"group.max.size", "tuning.consumer_groups.members_max"},
    Elsewhere{"group.min.session.timeout.ms", "tuning.consumer_groups.session_timeout_min_ms"},
    Elsewhere{"listeners", "kafka.listen"},
    Elsewhere{"log.dir", "data_dir"},
    Elsewhere{"log.dirs", "data_dir"},
    Elsewhere{"log.retention.check.interval.ms", "tuning.retention_check_interval_ms"},
    Elsewhere{"max.connections", "tuning.limits.connections_max"},
    Elsewhere{"max.incremental.fetch.session.cache.slots", "tuning.limits.fetch_session_bytes"},
    Elsewhere{"num.io.threads", "tuning.cores"},
    Elsewhere{"num.network.threads", "tuning.cores"},
    Elsewhere{"offsets.retention.minutes", "tuning.consumer_groups.offsets_retention_ms"},
    Elsewhere{"socket.request.max.bytes", "tuning.limits.request_bytes_max"},
    Elsewhere{"super.users", "kafka.administrators"},
    Elsewhere{"transaction.max.timeout.ms", "tuning.transactions.timeout_max_ms"},
    Elsewhere{"transactional.id.expiration.ms", "tuning.transactions.id_expiration_ms"},
};
constexpr std::array<std::string_view, 3> kThrottles = {"follower.replication.throttled.rate",
                                                        "leader.replication.throttled.rate",
                                                        "replica.alter.log.dirs.io.max.bytes.per.second"};
// Topic defaults that have a different name in the configuration file.
constexpr std::array kTopicFileKeys = {
    Elsewhere{"message.max.bytes", "topics.max_message_bytes"},
    Elsewhere{"log.retention.bytes", "topics.retention_bytes"},
    Elsewhere{"log.retention.ms", "topics.retention_ms"},
    Elsewhere{"log.segment.bytes", "topics.segment_bytes"},
};

constexpr std::array kGroupKeys = {
    ConsumerGroupKey{"consumer.heartbeat.interval.ms", &ConsumerTimes::heartbeat_interval_ms, 100, 60'000,
                     "Heartbeat interval of members that use group.protocol=consumer"},
    ConsumerGroupKey{"consumer.session.timeout.ms", &ConsumerTimes::session_timeout_ms, 1'000, 1'800'000,
                     "Session timeout of members that use group.protocol=consumer"},
};

template <class Keys>
auto find_key(const Keys& keys, std::string_view name) -> decltype(&*std::begin(keys)) {
  const auto found = std::ranges::find_if(keys, [name](const auto& key) { return key.name == name; });
  return found == std::end(keys) ? nullptr : &*found;
}

const TopicKey* find_topic_default(std::string_view name) {
  const auto found = std::ranges::find(topic_keys(), name, &TopicKey::node_name);
  return name.empty() || found == topic_keys().end() ? nullptr : &*found;
}

std::optional<std::int64_t> parse(const NodeKey& key, std::string_view value) {
  if (key.words.empty()) return parse_integer(value);
  const auto word = std::ranges::find(key.words, value);
  return word == key.words.end() ? std::nullopt : std::optional<std::int64_t>(word - key.words.begin());
}

Status reject_value(std::string_view name, std::string_view value, const std::string& accepted) {
  return fail(Errc::invalid_argument, std::string(standard_setting_name(name)) + " = " +
                                          shown(cut(value, kShownMax)) + ": the value must be " + accepted);
}

std::string whole_number(std::int64_t min, std::int64_t max) {
  return "a whole number from " + std::to_string(min) + " to " + std::to_string(max);
}

Status set(const NodeKey& key, NodeOptions& options, std::string_view value) {
  if (key.name == kLatencyBudgetKey) {
    Status status = set_latency_budget(options.latency_budget, value);
    if (!status) status.error().message = std::string(key.name) + " = " + status.error().message;
    return status;
  }
  const auto parsed = parse(key, value);
  if (!key.words.empty()) {
    std::string accepted;
    for (const std::string_view word : key.words)
      accepted += (accepted.empty() ? "" : word == key.words.back() ? " or " : ", ") + std::string(word);
    if (!parsed) return reject_value(key.name, value, accepted);
  } else if (key.name == kReplicationFactorKey) {
    if (!is_replication_factor(parsed.value_or(0))) return reject_value(key.name, value, "3 or 5");
  } else if (!parsed || *parsed < key.min || *parsed > key.max) {
    return reject_value(key.name, value, whole_number(key.min, key.max));
  }
  if (key.name == "connections.max.idle.ms" && *parsed >= 0 && *parsed < kIdleMsMin)
    return reject_value(key.name, value, "-1, or " + whole_number(kIdleMsMin, kIdleMsMax));
  key.set(options, *parsed);
  return {};
}

// Sets a topic default. Error messages use its broker-level name.
Status set_default(const TopicKey& key, NodeOptions& options, std::string_view value) {
  TopicKey named = key;
  named.name = key.node_name;
  return set(named, options.topic_defaults, value);
}

std::unexpected<Error> reject_key(const NodeOptions& options, std::string_view stored_name) {
  const std::string_view name = standard_setting_name(stored_name);
  const auto elsewhere = std::ranges::find(kElsewhere, name, &Elsewhere::kafka);
  const std::string_view file_key = elsewhere == kElsewhere.end() ? name : elsewhere->here;
  const std::string said = shown(cut(name, kShownMax));
  const auto called = [&](std::string_view here) {
    return fail(Errc::unsupported, said + ": the dynamic setting is named " + std::string(here));
  };
  if (const auto own = std::ranges::find(kNodeKeys, file_key, &NodeKey::file_key);
      own != kNodeKeys.end() && !file_key.empty())
    return called(own->name);
  if (const auto topic = std::ranges::find(kTopicFileKeys, file_key, &Elsewhere::here);
      topic != kTopicFileKeys.end())
    return called(topic->kafka);
  if (elsewhere != kElsewhere.end() ||
      std::ranges::find(options.file_settings, file_key, &FileSetting::key) != options.file_settings.end()) {
    return fail(Errc::unsupported, said + " cannot be changed dynamically; set " + std::string(file_key) +
                                       " in the configuration file and restart the node");
  }
  std::vector<std::string_view> names;
  for (const NodeKey& key : kNodeKeys) names.push_back(standard_setting_name(key.name));
  for (const TopicKey& key : topic_keys()) {
    if (key.name == name && !key.node_name.empty()) return called(key.node_name);
    if (!key.node_name.empty()) names.push_back(key.node_name);
  }
  const std::string_view nearest = nearest_name(name, names);
  return fail(Errc::unsupported, said + ": unknown setting" +
                                     (nearest.empty() ? "" : "; did you mean " + std::string(nearest) + "?"));
}

void put_setting(Settings& settings, const std::string& name, std::optional<std::string> value) {
  std::erase_if(settings, [&](const auto& pair) { return pair.first == name; });
  if (value) settings.emplace_back(name, std::move(*value));
}

Status no_list(const ConfigChange& change) {
  return fail(Errc::unsupported,
              std::string(standard_setting_name(change.key)) + " is not a list; set the whole value");
}

bool is_throttle(std::string_view name) {
  return std::ranges::find(kThrottles, name) != kThrottles.end();
}

// Validates a change other than a removal, and returns the new value.
Result<std::string> changed_node_value(const NodeOptions& of_file, NodeOptions& options,
                                       const Settings& before, const ConfigChange& change) {
  if (const NodeKey* const key = find_key(kNodeKeys, change.key)) {
    if (change.operation != Operation::set) return std::unexpected(no_list(change).error());
    std::string value(trimmed(change.value));
    if (Status status = set(*key, options, value); !status) return std::unexpected(std::move(status.error()));
    if (Status status = check_against_file(of_file, key->name, value); !status)
      return std::unexpected(std::move(status.error()));
    return value;
  }
  if (is_throttle(change.key)) {
    if (change.operation != Operation::set) return std::unexpected(no_list(change).error());
    std::string value(trimmed(change.value));
    if (parse_integer(value).value_or(-1) >= 0) return value;
    return std::unexpected(reject_value(change.key, value, "a whole number of at least 0").error());
  }
  const TopicKey* const key = find_topic_default(change.key);
  if (key == nullptr) return reject_key(of_file, change.key);
  auto value = changed_value(*key, of_file.topic_defaults, find_setting(before, change.key), change);
  if (!value) return value;
  if (Status status = set_default(*key, options, *value); !status)
    return std::unexpected(std::move(status.error()));
  return value;
}

}  // namespace

Status check_against_file(const NodeOptions& of_file, std::string_view name, std::string_view value) {
  if (name != kAuthorizationKey) return {};
  const NodeKey& key = *find_key(kNodeKeys, name);
  const auto wanted = parse(key, trimmed(value));
  if (!wanted || *wanted >= key.get(of_file)) return {};
  return fail(Errc::invalid_argument,
              "the configuration file of node " + std::to_string(of_file.node.value()) +
                  " has kafka.authorization = \"" + value_of(key, of_file) +
                  "\", and a dynamic setting can only be stricter: change the file and restart the node");
}

bool is_topic_default(std::string_view key) {
  return find_topic_default(key) != nullptr;
}

bool is_about_cleanup(std::string_view key) {
  constexpr std::array<std::string_view, 5> kKeys = {
      "cleanup.policy", "delete.retention.ms", "min.compaction.lag.ms", "retention.bytes", "retention.ms"};
  const TopicKey* const of_default = find_topic_default(key);
  return std::ranges::count(kKeys, of_default != nullptr ? of_default->name : key) > 0;
}

std::span<const NodeKey> node_keys() {
  return kNodeKeys;
}

std::span<const std::string_view> throttle_keys() {
  return kThrottles;
}

std::string value_of(const NodeKey& key, const NodeOptions& options) {
  const std::int64_t value = key.get(options);
  if (key.name == kLatencyBudgetKey) return format_milliseconds(value / kMicrosecond);
  return key.words.empty() ? std::to_string(value) : std::string(key.words[static_cast<std::size_t>(value)]);
}

bool is_shown_by_kafkas_name(std::string_view file_key) {
  return std::ranges::find(kTopicFileKeys, file_key, &Elsewhere::here) != kTopicFileKeys.end() ||
         std::ranges::find(kNodeKeys, file_key, &NodeKey::file_key) != kNodeKeys.end();
}

std::string_view file_key_of(std::string_view setting) {
  if (const NodeKey* const key = find_key(kNodeKeys, migration::stored_setting_name(setting)))
    return key->file_key;
  const auto topic = std::ranges::find(kTopicFileKeys, setting, &Elsewhere::kafka);
  return topic == kTopicFileKeys.end() ? std::string_view() : topic->here;
}

std::string file_value_of(std::string_view setting, std::string_view value) {
  return setting == kLatencyBudgetKey ? std::to_string(parse_milliseconds(value).value_or(0))
                                      : std::string(value);
}

SettingsOwner settings_owner(NodeId node) {
  return {.type = kResourceBroker, .name = std::to_string(node.value())};
}

Settings settings_of_node(const Catalog& catalog, NodeId node) {
  Settings settings;
  for (const auto& owner : {settings_of_all_nodes(), settings_owner(node)}) {
    for (const auto& [name, value] : catalog.settings_of(owner)) put_setting(settings, name, value);
  }
  return settings;
}

void take_settings(const NodeOptions& of_file, const Catalog& catalog, NodeOptions& options) {
  for (const NodeKey& key : kNodeKeys) key.set(options, key.get(of_file));
  options.topic_defaults = of_file.topic_defaults;
  for (const auto& owner : {settings_of_all_nodes(), settings_owner(of_file.node)}) {
    // The values were validated before they were proposed. Keys unknown to this release are skipped.
    for (const auto& [name, value] : catalog.settings_of(owner)) {
      if (const NodeKey* const key = find_key(kNodeKeys, name)) {
        (void)set(*key, options, value);
      } else if (const TopicKey* const of_topics = find_topic_default(name)) {
        (void)set_default(*of_topics, options, value);
      }
    }
  }
  options.authorization = std::max(options.authorization, of_file.authorization);
}

Result<Settings> change_node_settings(const NodeOptions& of_file, const Settings& before,
                                      const std::vector<ConfigChange>& changes, bool replaces_all) {
  Settings after = before;
  std::erase_if(after, [replaces_all](const auto& setting) {
    return replaces_all && !is_about_access(setting.first) && setting.first != kReplicationFactorKey;
  });
  NodeOptions checked = of_file;
  for (const ConfigChange& change : changes) {
    std::optional<std::string> value;
    if (change.operation != Operation::remove) {
      auto changed = changed_node_value(of_file, checked, after, change);
      if (!changed) return std::unexpected(std::move(changed.error()));
      value = std::move(*changed);
    } else if (find_key(kNodeKeys, change.key) == nullptr && find_topic_default(change.key) == nullptr &&
               !is_throttle(change.key)) {
      return reject_key(of_file, change.key);
    }
    put_setting(after, change.key, std::move(value));
  }
  return after;
}

// --- consumer groups ------------------------------------------------------------------------------------

std::span<const ConsumerGroupKey> group_keys() {
  return kGroupKeys;
}

bool is_muted(const Settings& of_group) {
  const std::string* const value = find_setting(of_group, wire::kMutedSetting);
  return value != nullptr && *value == "true";
}

ConsumerTimes consumer_times(ConsumerTimes defaults, const Settings& of_group) {
  ConsumerTimes times = defaults;
  for (const auto& [name, value] : of_group) {
    if (const ConsumerGroupKey* const key = find_key(kGroupKeys, name))
      times.*key->field = static_cast<std::int32_t>(parse_integer(value).value_or(times.*key->field));
  }
  return times;
}

Result<Settings> change_group_settings(ConsumerTimes defaults, const Settings& before,
                                       const std::vector<ConfigChange>& changes, bool replaces_all) {
  Settings after = replaces_all ? Settings() : before;
  for (const ConfigChange& change : changes) {
    const ConsumerGroupKey* const key = find_key(kGroupKeys, change.key);
    if (key == nullptr && change.key != wire::kMutedSetting) {
      std::string known;
      for (const ConsumerGroupKey& each : kGroupKeys) known += std::string(each.name) + ", ";
      known += wire::kMutedSetting;
      return fail(Errc::unsupported,
                  shown(cut(change.key, kShownMax)) + ": unknown setting; consumer groups support " + known);
    }
    std::optional<std::string> value;
    if (change.operation == Operation::append || change.operation == Operation::subtract)
      return std::unexpected(no_list(change).error());
    if (change.operation == Operation::set) {
      value = std::string(trimmed(change.value));
      const auto number = parse_integer(*value);
      if (key == nullptr && *value != "true" && *value != "false")
        return std::unexpected(reject_value(change.key, *value, "true or false").error());
      if (key != nullptr && (!number || *number < key->min || *number > key->max))
        return std::unexpected(reject_value(key->name, *value, whole_number(key->min, key->max)).error());
    }
    put_setting(after, change.key, std::move(value));
  }
  const ConsumerTimes settings = consumer_times(defaults, after);
  if (settings.heartbeat_interval_ms < settings.session_timeout_ms) return after;
  return fail(Errc::invalid_argument,
              "consumer.heartbeat.interval.ms = " + std::to_string(settings.heartbeat_interval_ms) +
                  " must be less than consumer.session.timeout.ms = " +
                  std::to_string(settings.session_timeout_ms) + "; you can change both in one request");
}

}  // namespace esc::catalog
