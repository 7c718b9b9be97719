// Requests the dynamic settings from the running node. They are stored in the replicated cluster metadata, so
// the configuration file does not show them.
#pragma once

#include <string>
#include <vector>

#include "esc/app/config.h"
#include "esc/base/result.h"

namespace esc::app {

// Returns the settings that override the configuration. Fails if the node cannot be queried.
[[nodiscard]] Result<std::vector<ChangedSetting>> ask_changed_settings(const Config& config);

}  // namespace esc::app
