// Configuration keys and dynamic settings that have two names. The `standard` name is the current one, and
// appears in documentation and messages. The `released` name is the old one, from version 0.3.0 and earlier.
// For compatibility, it still appears in stored state and in machine-readable output.
#pragma once

#include <array>
#include <string_view>

namespace esc {

struct SettingAlias {
  std::string_view released;
  std::string_view standard;
};

inline constexpr std::array kSettingAliases = {
    SettingAlias{"groups", "raft_groups"},
    SettingAlias{"kafka.login", "kafka.require_authentication"},
    SettingAlias{"kafka.rights", "kafka.authorization"},
    SettingAlias{"kafka.cut_off", "kafka.when_isolated"},
    SettingAlias{"tuning.batch.events_max", "tuning.batch.records_max"},
    SettingAlias{"tuning.net.lane", "tuning.net.datagram_path"},
    SettingAlias{"tuning.net.lane_device", "tuning.net.datagram_device"},
    SettingAlias{"tuning.net.lane_address", "tuning.net.datagram_address"},
    SettingAlias{"tuning.net.lane_port", "tuning.net.datagram_port"},
    SettingAlias{"tuning.net.lane_zero_copy", "tuning.net.datagram_zero_copy"},
};

// Returns the released name for a standard name, and `name` itself for any other name.
[[nodiscard]] constexpr std::string_view released_setting_name(std::string_view name) {
  for (const SettingAlias& alias : kSettingAliases) {
    if (alias.standard == name) return alias.released;
  }
  return name;
}

// Returns the standard name for a released name, and `name` itself for any other name.
[[nodiscard]] constexpr std::string_view standard_setting_name(std::string_view name) {
  for (const SettingAlias& alias : kSettingAliases) {
    if (alias.released == name) return alias.standard;
  }
  return name;
}

}  // namespace esc
