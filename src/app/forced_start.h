// `escd --force-sole-voter` reconfigures a stopped node to run alone after the other nodes' disks are lost.
#pragma once

#include "esc/app/config.h"

namespace esc::app {

// Prints the state of the local replicas and the consequences of the change. If the cluster id matches, this
// node becomes the only voter at its next start. Returns the exit code, which is 0 on success, 1 on failure
// and 2 without confirmation.
[[nodiscard]] int force_sole_voter(const Config& config, const ForcedStartArguments& arguments);

}  // namespace esc::app
