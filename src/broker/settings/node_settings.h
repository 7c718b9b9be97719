// The settings of nodes and of consumer groups that change while the cluster runs. They are in group 0's log:
// of one node, of all nodes, of a group. What holds for a node, strongest first: its own, those of all nodes,
// its configuration file. The exception is kafka.rights, which is never weaker than in the file.
//
// A node's settings have Kafka's names; where Kafka has none, that of the configuration file. Defaults of
// topics are among them, by the names that topic_keys.h gives them.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "esc/broker/options.h"
#include "esc/broker/topic_settings.h"
#include "esc/replica/catalog.h"

namespace esc::broker {

inline constexpr std::int8_t kResourceTopic = 2;
inline constexpr std::int8_t kResourceBroker = replica::SettingsOwner::kNode;
inline constexpr std::int8_t kResourceGroup = replica::SettingsOwner::kGroup;

struct NodeKey {
  std::string_view name;
  std::string_view file_key;  // in the configuration file; empty: the cluster has it, no node of its own
  ConfigType type = ConfigType::int32;
  std::int64_t min = 0;
  std::int64_t max = 0;
  std::span<const std::string_view> words{};  // instead of a number: its place among them
  std::int64_t (*get)(const BrokerOptions&) = nullptr;
  void (*set)(BrokerOptions&, std::int64_t) = nullptr;
  std::string_view documentation;
};
// Whether clients need rights.
inline constexpr std::string_view kAuthorizationKey = "kafka.rights";
// Whether a node serves by users and rules that may be out of date.
inline constexpr std::string_view kCutOffKey = "kafka.cut_off";
// These are for administrators, and the same on all nodes.
[[nodiscard]] constexpr bool is_about_access(std::string_view key) {
  return key == kAuthorizationKey || key == kCutOffKey;
}
// Fails if the configuration file overrides this dynamic value.
[[nodiscard]] Status check_against_file(const BrokerOptions& of_file, std::string_view name,
                                        std::string_view value);
// Ascending by name.
[[nodiscard]] std::span<const NodeKey> node_keys();
[[nodiscard]] std::string value_of(const NodeKey& key, const BrokerOptions& options);
// What kafka-reassign-partitions --throttle sets, and removes when it is done. Kept and shown, without
// effect: who follows from far behind is slowed down so that clients do not notice.
[[nodiscard]] std::span<const std::string_view> throttle_keys();
// Whether a key of the configuration file is among the settings above, or is a default of topics.
[[nodiscard]] bool is_shown_by_kafkas_name(std::string_view file_key);

[[nodiscard]] replica::SettingsOwner settings_owner(NodeId node);
[[nodiscard]] inline replica::SettingsOwner settings_of_all_nodes() {
  return {.type = kResourceBroker, .name = {}};
}

// What the log says for this node, over what its file says.
void take_settings(const BrokerOptions& of_file, const replica::Catalog& catalog, BrokerOptions& options);

// A line for each setting that holds over what the file says, unless it is among those `told`.
void log_settings(obs::LogSource& log, const BrokerOptions& of_file, const replica::Catalog& catalog,
                  replica::Settings& told);

// The settings after these changes of them; with `replaces_all` of none but those about access, for who does
// not know them must not open the cluster. The message of a refusal says what is accepted, or where else the
// setting is.
[[nodiscard]] Result<replica::Settings> change_node_settings(const BrokerOptions& of_file,
                                                             const replica::Settings& before,
                                                             const std::vector<ConfigChange>& changes,
                                                             bool replaces_all);

// Of consumer groups whose partitions the coordinator assigns (KIP-848).
struct ConsumerGroupKey {
  std::string_view name;
  std::int32_t coord::ConsumerTimes::* field;
  std::int64_t min;
  std::int64_t max;
  std::string_view documentation;
};
[[nodiscard]] std::span<const ConsumerGroupKey> group_keys();
[[nodiscard]] coord::ConsumerTimes consumer_times(const BrokerOptions& options,
                                                  const replica::Catalog& catalog, std::string_view group);
[[nodiscard]] Result<replica::Settings> change_group_settings(const BrokerOptions& options,
                                                              const replica::Settings& before,
                                                              const std::vector<ConfigChange>& changes,
                                                              bool replaces_all);

}  // namespace esc::broker
