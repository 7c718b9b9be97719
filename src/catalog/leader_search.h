// Finds the changes that spread the preferred leaders over the nodes. Only Raft groups with weight count.
//
// The functions do no I/O.
#pragma once

#include <optional>

#include "cluster_load.h"

namespace esc::catalog {

// Above these multiples of the mean load, disk space is more important than a leadership. They differ, so
// that small changes in size do not reverse a move.
inline constexpr double kTakesUpTo = 1.2;
inline constexpr double kKeepsUpTo = 1.25;

// Looks for a new preferred leader while two nodes differ by two leaderships. Repeating the search ends: each
// change lowers the higher of two nodes, or shortens the way to such a change.
[[nodiscard]] std::optional<Transfer> even_out_leaders(ClusterLoad& cluster);

// Looks for a move after which more nodes can lead a Raft group at the same time. Its target stays within
// kTakesUpTo. Call it only if even_out_leaders() has found nothing.
[[nodiscard]] std::optional<Transfer> move_for_leadership(ClusterLoad& cluster);

// Returns how many nodes can each lead a Raft group.
[[nodiscard]] std::size_t possible_leaders(ClusterLoad& cluster);

// Returns true if the move lowers possible_leaders() below `leaders_before`.
[[nodiscard]] bool costs_a_leader(ClusterLoad& cluster, const Transfer& move, std::size_t leaders_before);

}  // namespace esc::catalog
