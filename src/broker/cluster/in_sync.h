// Defines when a follower is an in-sync replica, for min.insync.replicas and Metadata. The follower must be
// replicating normally and must have responded to the leader within the last second.
#pragma once

#include "esc/base/units.h"
#include "esc/raft/progress.h"

namespace esc::broker {

[[nodiscard]] inline bool heard_lately(const raft::Progress& peer, Nanos now) {
  constexpr Nanos kHeardWithin = kSecond;
  return now - peer.last_contact <= kHeardWithin;
}
[[nodiscard]] inline bool in_sync(const raft::Progress& peer, Nanos now) {
  return peer.state == raft::ProgressState::replicate && heard_lately(peer, now);
}

}  // namespace esc::broker
