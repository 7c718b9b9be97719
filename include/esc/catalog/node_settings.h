// Connects the module `settings` with the catalog, which stores the dynamic settings of the cluster, of
// single nodes and of consumer groups.
//
// The parameter `of_file` holds the options from the configuration file and the cluster's base values
// (policy.h), without dynamic settings.
#pragma once

#include <cstdint>
#include <string_view>

#include "esc/catalog/catalog.h"
#include "esc/catalog/node_options.h"
#include "esc/settings/resolve.h"

namespace esc::catalog {

inline constexpr std::int8_t kResourceTopic = 2;
inline constexpr std::int8_t kResourceBroker = SettingsOwner::kNode;
inline constexpr std::int8_t kResourceGroup = SettingsOwner::kGroup;

// The stored name of kafka.authorization, which controls whether ACLs are enforced.
inline constexpr std::string_view kAuthorizationKey = "kafka.rights";

// Returns true if only administrators may change a dynamic node setting.
[[nodiscard]] bool is_about_access(std::string_view key);
// Returns true if a dynamic node setting is the default of a topic setting.
[[nodiscard]] bool is_topic_default(std::string_view key);
// Returns true if a setting of a topic or a node decides which data is kept.
[[nodiscard]] bool is_about_cleanup(std::string_view key);

// Fails if `value` is less strict than the configuration files, whose value then applies instead.
[[nodiscard]] Status check_against_file(const NodeOptions& of_file, std::string_view name,
                                        std::string_view value);

[[nodiscard]] SettingsOwner settings_owner(NodeId node);
[[nodiscard]] inline SettingsOwner settings_of_all_nodes() {
  return {.type = kResourceBroker, .name = {}};
}

// The result points into the catalog.
[[nodiscard]] settings::DynamicSettings dynamic_settings(const Catalog& catalog, NodeId node);
// Returns the effective settings of a consumer group.
[[nodiscard]] settings::GroupSettings group_settings(const Catalog& catalog, const NodeOptions& options,
                                                     std::string_view group);

}  // namespace esc::catalog
