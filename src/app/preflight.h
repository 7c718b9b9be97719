// Every check that a start makes before it changes anything. The start, `doctor`, `--check-config` and
// `--print-plan` all call check_start(), so a preview cannot approve what the start then rejects.
#pragma once

#include <string_view>
#include <vector>

#include "esc/app/config.h"
#include "esc/topo/placement.h"
#include "requirements.h"

namespace esc::app {

// Finding::event of a failure that may end when DNS has caught up.
inline constexpr std::string_view kWaitsForName = "waiting_for_own_name";

// Changes nothing, and may run beside the node itself. Does not read the logs of the Raft groups. Without
// data_dir there is no start to check, so the ports are left out. `cores`: the planned data cores.
[[nodiscard]] std::vector<Finding> check_start(const Config& config, const topo::Topology& topology,
                                               std::size_t cores);

// For a preview by root: the service runs as the owner of data_dir, which needs access to the other files.
void check_access_of_owner(const Config& config, std::vector<Finding>& findings);

// Returns a finding for each certificate in use, and none if check_start() fails for their files. A running
// node reports the same in its log.
[[nodiscard]] std::vector<Finding> check_certificate_expiry(const Config& config);

}  // namespace esc::app
