// One setting of the host, as `escd tune` plans, changes and reports it.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace esc::host {

inline constexpr std::array<std::string_view, 7> kSettingGroups = {"cpu",     "interrupts", "disk", "memory",
                                                                   "network", "clock",      "tuned"};

// The place of a value. docs/formats/tuning-journal.md describes `path` and `key` for each kind.
struct Location {
  enum class Kind : std::uint8_t { value, cpu_mask, cpu_list, card, discard, timer, irqbalance, grub, tuned };
  Kind kind = Kind::value;
  std::string path{};
  std::string key{};
  // The kernel reuses the numbers of interrupts and the names of devices. The location is valid only while
  // `identity_file` contains `identity`.
  std::string identity_file{};
  std::string identity{};

  [[nodiscard]] bool survives_reboot() const { return kind >= Kind::timer; }
  [[nodiscard]] bool is_kernel_file() const { return kind <= Kind::cpu_list; }
  friend bool operator==(const Location&, const Location&) = default;
};

enum class SettingState : std::uint8_t {
  ok,           // the setting has the wanted value
  change,       // `apply` would change it
  unavailable,  // the machine lacks it, or the kernel does not let it change
  skipped,      // the options or the profile leave it out
  advice,       // only the operator can change it
  info,         // it is only reported
  changed,
  restored,
  kept,  // another program has changed it since `apply`
  gone,  // its device was removed
  failed,
  drift,
};

struct Setting {
  std::string group;
  std::string name;
  SettingState state = SettingState::ok;
  std::optional<std::string> current{};  // the value before the command
  std::optional<std::string> wanted{};
  std::string reason{};
  std::string effect{};  // the effect on other programs
  std::string note{};    // the explanation of `state`
  Location location{};
};
using Settings = std::vector<Setting>;

// The options of `escd tune apply`, which the journal keeps for the next boot.
struct TuningOptions {
  std::vector<std::string> without{};  // names from kSettingGroups
  bool boot = false;                   // includes the kernel parameters
  // KEY=VALUE pairs from which the caller can load its configuration again. All users can read them.
  std::vector<std::string> configuration{};
};

}  // namespace esc::host
