// A policy key is a dynamic node setting that has one value in the whole cluster. Without a dynamic value, it
// has the base value that the cluster has taken from the configuration files (esc/catalog/policy.h).
//
// The values of a file and the base values are Overrides that have the file's keys, and values in the syntax
// of the Kafka APIs. A missing key has its built-in default.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "esc/settings/key.h"
#include "esc/settings/node_settings.h"
#include "esc/settings/overrides.h"

namespace esc::settings {

[[nodiscard]] constexpr bool is_policy(const Definition& key) {
  return key.scope != Scope::node && key.has_effect;
}
// The replication factor has no base value, because the planner adopts it (decision 0070).
[[nodiscard]] constexpr bool has_base_value(const Definition& key) {
  return is_policy(key) && !key.file_key.empty() && key.merge != Merge::none;
}

// Returns the values that differ from their defaults, and those whose keys are among `written_keys`.
[[nodiscard]] Overrides file_values(const NodeSettings& of_file,
                                    std::span<const std::string_view> written_keys);
// Returns the value of a key among the values of a file or the base values.
[[nodiscard]] std::string file_value(const NodeKey& key, const Overrides& values);
// Replaces the values of all keys that have a base value. A stricter value stays if `file_is_minimum` is set.
[[nodiscard]] NodeSettings with_base_values(NodeSettings of_file, const Overrides& base);

// Applies the key's Merge rule. Returns nullopt if the values differ and the rule is Merge::none.
[[nodiscard]] std::optional<std::string> merged(const Definition& key, std::string_view a,
                                                std::string_view b);

// Formats a value for a message, for example as 30d or "unlimited".
[[nodiscard]] std::string readable(const Definition& key, std::string_view value);

}  // namespace esc::settings
