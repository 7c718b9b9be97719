// `escd --force-sole-voter` reconfigures a stopped node to run alone after the other nodes' disks are lost.
#pragma once

#include <string>

#include "esc/app/config.h"

namespace esc::app {

// Prints the state of the local replicas and the consequences of the change. If `confirmed` equals the
// cluster id, this node becomes the only voter of every Raft group at its next start. Returns the exit code,
// which is 0 on success, 1 on failure and 2 without confirmation.
[[nodiscard]] int force_sole_voter(const Config& config, const std::string& confirmed);

}  // namespace esc::app
