// The checks that a node runs at startup, before it changes anything. `doctor`, `--check-config` and
// `--print-plan` also call check_start(), so they report the same failures as a real start.
#pragma once

#include <string_view>
#include <vector>

#include "esc/app/config.h"
#include "esc/host/finding.h"
#include "esc/topo/placement.h"

namespace esc::app {

using host::Finding;
using host::Grade;

// Finding::event of a failure that may end when DNS has caught up.
inline constexpr std::string_view kWaitsForName = "waiting_for_own_name";

// Runs the checks for a node with the threads of `plan`. It changes nothing and does not read the WAL, so it
// is safe while the node is running. Ports are checked only if data_dir is set.
[[nodiscard]] std::vector<Finding> check_start(const Config& config, const topo::Topology& topology,
                                               const topo::Plan& plan);

// If the caller is root, checks that the owner of data_dir can read the configured files, because the service
// runs as that user.
void check_access_of_owner(const Config& config, std::vector<Finding>& findings);

// Returns a finding for each certificate in use, and none if check_start() fails for their files. A running
// node reports the same in its log.
[[nodiscard]] std::vector<Finding> check_certificate_expiry(const Config& config);

}  // namespace esc::app
