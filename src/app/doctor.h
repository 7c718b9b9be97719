// `escd doctor` checks whether this machine can run a node with this configuration, and suggests fixes.
#pragma once

#include "esc/app/config.h"
#include "esc/base/result.h"
#include "esc/topo/placement.h"

namespace esc::app {

// Prints all findings. Returns the exit code, which is 1 if the node cannot run, 10 if it can run but is at
// risk, and 0 otherwise. May block on DNS.
[[nodiscard]] int examine(const Config& config, const topo::Topology& topology,
                          const Result<topo::Plan>& plan, bool json);

}  // namespace esc::app
