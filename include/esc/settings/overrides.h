// The values that are set on one topic, one consumer group, one node or the cluster, as the catalog stores
// them, and the changes to them that clients request.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace esc::settings {

using Overrides = std::vector<std::pair<std::string, std::string>>;

// Returns the value of a setting, or null if it is not set.
[[nodiscard]] inline const std::string* find_setting(const Overrides& overrides, std::string_view name) {
  const auto found = std::ranges::find(overrides, name, &Overrides::value_type::first);
  return found == overrides.end() ? nullptr : &found->second;
}

// A change to one setting. `append` and `subtract` apply only to lists.
struct ConfigChange {
  // The numbers are those of Kafka's IncrementalAlterConfigs.
  enum class Operation : std::uint8_t { set = 0, remove = 1, append = 2, subtract = 3 };
  Operation operation = Operation::set;
  std::string key;
  std::string value;  // unused for `remove`
  bool operator==(const ConfigChange&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.operation, self.key, self.value); }
};

}  // namespace esc::settings
