// Compares a replica's Raft log with the members with which the last move of its Raft group ended
// (docs/decisions/0067-replica-moves.md). The functions do no I/O.
#pragma once

#include "esc/base/placement.h"
#include "esc/raft/core.h"

namespace esc::replica {

// Returns true if the replica's configuration precedes the settled members. Such a replica must not lead,
// because restored copies of former members could otherwise form a majority.
[[nodiscard]] bool predates(const raft::Core& core, const SettledMembers& settled);

// Returns true if the Raft group cannot count on this replica, whose id is `incarnation`. The settled members
// may be outdated. A replica becomes a voter only after it has stored the entry that adds it, so its own Raft
// log then has a newer configuration.
[[nodiscard]] bool is_dispensable(const raft::Core& core, raft::Incarnation incarnation,
                                  const Placement& placement);

// Returns true if the settled members belong to a history that a forced reconfiguration began without this
// replica. The replica may then have the only copy of acknowledged records.
[[nodiscard]] bool was_abandoned(const raft::Core& core, const SettledMembers& settled);

}  // namespace esc::replica
