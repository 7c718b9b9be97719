// The dynamic settings of nodes and consumer groups. They are stored in the catalog, the metadata that Raft
// group 0 replicates. A per-node value overrides a cluster-wide value, which overrides the configuration
// file. The exception is kafka.authorization, whose dynamic value is ignored if it is less strict than the
// value in the file.
//
// Node settings use Kafka's names, or the key of the configuration file if Kafka has no equivalent. They
// include the topic defaults (TopicKey::node_name in topic_keys.h).
//
// In the functions below, the parameter `of_file` holds the options from the configuration file, without
// dynamic settings.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "esc/base/consumer_times.h"
#include "esc/catalog/catalog.h"
#include "esc/catalog/node_options.h"
#include "esc/catalog/topic_settings.h"

namespace esc::catalog {

inline constexpr std::int8_t kResourceTopic = 2;
inline constexpr std::int8_t kResourceBroker = SettingsOwner::kNode;
inline constexpr std::int8_t kResourceGroup = SettingsOwner::kGroup;

struct NodeKey {
  std::string_view name;
  std::string_view file_key;  // the key in the configuration file; empty if the setting is only dynamic
  ConfigType type = ConfigType::int32;
  std::int64_t min = 0;
  std::int64_t max = 0;
  std::span<const std::string_view> words{};  // the names of an enumeration, indexed by value
  std::int64_t (*get)(const NodeOptions&) = nullptr;
  void (*set)(NodeOptions&, std::int64_t) = nullptr;
  std::string_view documentation;
};
// The stored name of kafka.authorization, which controls whether ACLs are enforced.
inline constexpr std::string_view kAuthorizationKey = "kafka.rights";
// The stored name of kafka.when_isolated, which controls whether an isolated node keeps using possibly stale
// users and ACLs.
inline constexpr std::string_view kCutOffKey = "kafka.cut_off";
// Returns true for kafka.authorization and kafka.when_isolated. These two authorization settings apply to the
// whole cluster, and only administrators may change them.
[[nodiscard]] constexpr bool is_about_access(std::string_view key) {
  return key == kAuthorizationKey || key == kCutOffKey;
}
// Returns true if a dynamic node setting is the default of a topic setting.
[[nodiscard]] bool is_topic_default(std::string_view key);
// Returns true if a topic setting, or a topic default, decides which records retention or compaction keep.
[[nodiscard]] bool is_about_cleanup(std::string_view key);

// Fails if `value` would make kafka.authorization less strict than the configuration file does. All other
// settings pass this check.
[[nodiscard]] Status check_against_file(const NodeOptions& of_file, std::string_view name,
                                        std::string_view value);
// Returns the dynamic node settings, sorted by name.
[[nodiscard]] std::span<const NodeKey> node_keys();
[[nodiscard]] std::string value_of(const NodeKey& key, const NodeOptions& options);
// Returns the keys that `kafka-reassign-partitions --throttle` sets and later removes. They are stored and
// shown but have no effect, because lagging followers are throttled automatically.
[[nodiscard]] std::span<const std::string_view> throttle_keys();
// Returns true if a key of the configuration file corresponds to a dynamic node setting or topic default.
[[nodiscard]] bool is_shown_by_kafkas_name(std::string_view file_key);

[[nodiscard]] SettingsOwner settings_owner(NodeId node);
[[nodiscard]] inline SettingsOwner settings_of_all_nodes() {
  return {.type = kResourceBroker, .name = {}};
}

// Returns the dynamic settings that apply to the node.
[[nodiscard]] Settings settings_of_node(const Catalog& catalog, NodeId node);

// Updates `options` to the values of the file, overridden by the dynamic settings for this node.
void take_settings(const NodeOptions& of_file, const Catalog& catalog, NodeOptions& options);

// Returns the settings after applying `changes`. If `replaces_all` is true, the existing settings are
// discarded first. The authorization settings and the replication factor are kept even then, so that a tool
// that does not know them cannot disable them by omission. An error message lists the accepted values or
// explains where to set the key.
[[nodiscard]] Result<Settings> change_node_settings(const NodeOptions& of_file, const Settings& before,
                                                    const std::vector<ConfigChange>& changes,
                                                    bool replaces_all);

// A dynamic setting of a consumer group that uses server-side assignment (KIP-848).
struct ConsumerGroupKey {
  std::string_view name;
  std::int32_t ConsumerTimes::* field;
  std::int64_t min;
  std::int64_t max;
  std::string_view documentation;
};
[[nodiscard]] std::span<const ConsumerGroupKey> group_keys();
// Returns the value of wire::kMutedSetting in the settings of a consumer group.
[[nodiscard]] bool is_muted(const Settings& of_group);
// Returns `defaults`, overridden by the settings of a consumer group.
[[nodiscard]] ConsumerTimes consumer_times(ConsumerTimes defaults, const Settings& of_group);
[[nodiscard]] Result<Settings> change_group_settings(ConsumerTimes defaults, const Settings& before,
                                                     const std::vector<ConfigChange>& changes,
                                                     bool replaces_all);

}  // namespace esc::catalog
