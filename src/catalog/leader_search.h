// Finds the changes that spread the preferred leaders over the nodes. Only Raft groups with weight count.
//
// The functions do no I/O.
#pragma once

#include <optional>

#include "cluster_load.h"

namespace esc::catalog {

// Looks for a new preferred leader while two nodes differ by two leaderships. Repeating the search ends: each
// change lowers the higher of two nodes, or shortens the way to such a change.
[[nodiscard]] std::optional<Transfer> even_out_leaders(ClusterLoad& cluster);

// Looks for a move after which more nodes can lead a Raft group at the same time. The move leaves its target
// at most 20 % above the mean load. Call it only if even_out_leaders() has found nothing.
[[nodiscard]] std::optional<Transfer> move_for_leadership(ClusterLoad& cluster);

// Returns true if the move has the opposite effect, and its source is at most 25 % above the mean load.
[[nodiscard]] bool is_needed_for_leadership(ClusterLoad& cluster, const Transfer& move);

}  // namespace esc::catalog
