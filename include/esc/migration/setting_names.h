// The old names of configuration keys and dynamic settings. They occur in configuration files that releases
// up to 0.4.0 wrote, in the catalog, and in the requests and responses of 0.4.0's programs.
#pragma once

#include <algorithm>
#include <array>
#include <string_view>

namespace esc::migration {

struct RenamedSetting {
  std::string_view old;
  std::string_view standard;
};

inline constexpr auto kRenamedSettings = std::to_array<RenamedSetting>({
    {"groups", "raft_groups"},
    {"login", "require_authentication"},  // in a listener
    {"kafka.login", "kafka.require_authentication"},
    {"kafka.rights", "kafka.authorization"},
    {"kafka.cut_off", "kafka.when_isolated"},
    {"tuning.batch.events_max", "tuning.batch.records_max"},
    {"tuning.net.lane", "tuning.net.datagram_path"},
    {"tuning.net.lane_device", "tuning.net.datagram_device"},
    {"tuning.net.lane_address", "tuning.net.datagram_address"},
    {"tuning.net.lane_port", "tuning.net.datagram_port"},
    {"tuning.net.lane_zero_copy", "tuning.net.datagram_zero_copy"},
});

// Returns the standard name for an old name, and `name` itself for any other name.
[[nodiscard]] constexpr std::string_view standard_setting_name(std::string_view name) {
  const auto found = std::ranges::find(kRenamedSettings, name, &RenamedSetting::old);
  return found == kRenamedSettings.end() ? name : found->standard;
}

// Returns the name under which the catalog stores a dynamic setting, which is the old name if there is one.
[[nodiscard]] constexpr std::string_view stored_setting_name(std::string_view name) {
  const auto found = std::ranges::find(kRenamedSettings, name, &RenamedSetting::standard);
  return found == kRenamedSettings.end() ? name : found->old;
}

}  // namespace esc::migration
