// Describes a node to the module `host`, and converts the sources of its configuration for the tuning
// journal.
#pragma once

#include "esc/app/config.h"
#include "esc/host/tuning_plan.h"

namespace esc::app {

[[nodiscard]] host::TuningTarget tuning_target(const Config& config, const topo::Topology& topology,
                                               const topo::Plan& plan);

// Returns the sources as KEY=VALUE pairs with absolute paths. It omits the keys that do not affect tuning,
// which include all secrets.
[[nodiscard]] std::vector<std::string> encode_tuning_sources(const ConfigSources& sources);
[[nodiscard]] ConfigSources decode_tuning_sources(const std::vector<std::string>& pairs);

}  // namespace esc::app
