// Finds the changes that make the load and the leaderships of the nodes more even. Repeating either search
// ends: each change lowers the higher of two nodes, or shortens the way to such a change.
//
// The functions do no I/O.
#pragma once

#include <functional>
#include <optional>

#include "cluster_load.h"

namespace esc::catalog {

// Passes the replica or the leadership of a Raft group from one node to another.
struct Transfer {
  GroupLoad* group = nullptr;
  NodeLoad* from = nullptr;
  NodeLoad* to = nullptr;
};

struct LoadFindings {
  std::optional<Transfer> move;    // the best one that can begin now
  GroupLoad* delayed = nullptr;    // a move of this Raft group would help, but cannot begin yet
  GroupLoad* too_large = nullptr;  // the smallest Raft group of which only a part would help
};

using MayChange = std::function<bool(const GroupLoad&)>;

// Looks for a move while a node is more than 10 % from the mean load. The move does not worsen the racks.
[[nodiscard]] LoadFindings even_out_load(ClusterLoad& cluster, const MayChange& may_move);
// Looks for a new preferred leader while two nodes differ by two leaderships.
[[nodiscard]] std::optional<Transfer> even_out_leaders(ClusterLoad& cluster, const MayChange& may_change);

}  // namespace esc::catalog
