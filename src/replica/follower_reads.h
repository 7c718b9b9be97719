// Decides whether consumers may read from a follower (KIP-392, docs/decisions/0065).
//
// A follower's files can be ahead of its transaction state after a snapshot fetch was abandoned or
// interrupted by a restart. Reaching the leader's commit index proves that they no longer are.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <optional>

#include "esc/base/units.h"
#include "esc/raft/progress.h"

namespace esc::replica {

struct RaftGroupState;
class Snapshots;

class FollowerReads {
 public:
  FollowerReads(RaftGroupState& group, const Snapshots& snapshots) : group_(group), snapshots_(snapshots) {}

  // Fails the waiting fetches when reads are no longer allowed.
  void update(Nanos now);
  // See RaftGroup::serves_as_follower().
  [[nodiscard]] bool allowed() const;
  // See RaftGroup::can_serve_reads().
  [[nodiscard]] bool allowed_at(const raft::Progress& peer) const;

 private:
  RaftGroupState& group_;
  const Snapshots& snapshots_;
  std::optional<Nanos> caught_up_at_;  // unset while reads are not allowed
};

}  // namespace esc::replica
