// The output of the `escd tune` commands.
#pragma once

#include "esc/host/setting.h"
#include "esc/host/verify.h"

namespace esc::host {

struct TuningReport {
  bool tuned = false;    // the host has a journal after the command
  std::string target{};  // a sentence about the node that the settings are for
  Settings settings{};
  std::vector<Comparison> measurements{};
  std::string summary{};
};

[[nodiscard]] std::string format_report(const TuningReport& report);
[[nodiscard]] std::string format_report_json(const TuningReport& report);
// Returns a sentence such as "Settings: 3 changed, 1 failed."
[[nodiscard]] std::string count_states(const Settings& settings);

}  // namespace esc::host
