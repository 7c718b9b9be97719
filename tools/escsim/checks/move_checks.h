// Checks that moves of Raft groups keep the replicas that are needed, and delete the others.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "world/host.h"

namespace esc::escsim {

// Returns the replica on the first node that has one, or null.
[[nodiscard]] const replica::RaftGroup* any_replica(const std::vector<std::unique_ptr<Host>>& hosts,
                                                    RaftGroupId id);

// Returns why the last move of the Raft group is not complete on all nodes, or an empty string if it is.
[[nodiscard]] std::string unfinished_move(const std::vector<std::unique_ptr<Host>>& hosts, RaftGroupId id);

// Returns why the planner has not finished, or how its result breaks a rule. Requires that no move is
// running.
[[nodiscard]] std::string unbalanced(const Scenario& scenario,
                                     const std::vector<std::unique_ptr<Host>>& hosts);

}  // namespace esc::escsim
