// The state of a replica: its frame ring, partitions, Raft log and commit index. Most components receive this
// struct and references to the few other components that they need.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <algorithm>

#include "catalog_guard.h"
#include "log/replicated_log.h"
#include "memory/derived_state.h"
#include "partitions/partition_set.h"
#include "partitions/segment_writer.h"
#include "partitions/tail_cache.h"
#include "raft_group_context.h"
#include "transactions/leader_branches.h"

namespace esc::replica {

struct RaftGroupState {
  RaftGroupState(RaftGroupContext given, ReplicatedLog::Owner& owner);
  RaftGroupState(const RaftGroupState&) = delete;
  RaftGroupState& operator=(const RaftGroupState&) = delete;

  // See RaftGroup::caught_up().
  [[nodiscard]] bool caught_up() const {
    return log.core().caught_up() && log.core().commit_index() <= commit;
  }
  // Returns true if this node is the leader and a connected follower needs a snapshot.
  [[nodiscard]] bool follower_fetches() const {
    return std::ranges::any_of(log.core().peers(), [&](const raft::Progress& peer) {
      return peer.state == raft::ProgressState::snapshot && peer.heard_lately(context.now);
    });
  }
  // Returns the voters of the Raft log, or the configured voters if the log has none yet.
  [[nodiscard]] const auto& expected_voters() const {
    const auto& voters = log.core().configuration().voters;
    return voters.empty() ? context.options.members.voters : voters;
  }

  RaftGroupContext context;
  CatalogGuard catalog{context};
  FrameRing ring;
  TailCache tail_cache;
  PartitionSet partitions;
  SegmentWriter segments;
  DerivedState derived_state;
  ReplicatedLog log;
  LeaderBranches participant;

  // Applier updates these two fields.
  Index commit{0};  // the last applied index
  // The timestamp of the entry that first raised the feature level above 1. Expiry uses it as
  // store::RetentionRules::since_ms.
  WallMs upgraded_ms = 0;
  // True while this node may assign offsets. See RaftGroupParts::set_leading().
  bool leading = false;
  // The members of the snapshot from which the segment files have records. They identify the history of a new
  // replica's data until the replica has a configuration of its own.
  raft::Configuration copied_members;
};

}  // namespace esc::replica
