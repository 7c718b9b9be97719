// Accesses the settings that survive a reboot: a systemd timer, and the files of irqbalance, GRUB and TuneD.
//
// In a configuration file, the value is a marked block of lines. The other lines belong to the operator and
// never change.
#pragma once

#include "esc/host/machine.h"

namespace esc::host {

inline constexpr const char* kTunedProfile = "escd";
inline constexpr const char* kTunedActiveFile = "/etc/tuned/active_profile";

[[nodiscard]] std::optional<std::string> read_service_file(const Machine& machine, const Location& location);
[[nodiscard]] Status write_service_file(const Machine& machine, const Location& location,
                                        const std::string& value);

// Returns the path of an installed systemd unit, or an empty string if the unit is missing or masked.
[[nodiscard]] std::string find_unit(const Machine& machine, const std::string& name);
[[nodiscard]] std::string without_block(const std::string& text);
// Returns the value in the last line of the form NAME=VALUE, without quotes.
[[nodiscard]] std::string last_assignment(const std::string& text, const std::string& name);

}  // namespace esc::host
