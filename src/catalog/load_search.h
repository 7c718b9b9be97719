// Finds the move that makes the load of the nodes more even. Repeating the search ends, because each move
// lowers the higher of two nodes.
//
// The function does no I/O.
#pragma once

#include <optional>

#include "cluster_load.h"

namespace esc::catalog {

struct LoadFindings {
  std::optional<Transfer> move;    // the best one that can begin now
  GroupLoad* delayed = nullptr;    // a move of this Raft group would help, but cannot begin yet
  GroupLoad* too_large = nullptr;  // the smallest Raft group of which only a part would help
};

// Looks for a move while a node is more than 10 % from the mean load. The move does not worsen the racks, and
// respects is_needed_for_leadership().
[[nodiscard]] LoadFindings even_out_load(ClusterLoad& cluster);

}  // namespace esc::catalog
