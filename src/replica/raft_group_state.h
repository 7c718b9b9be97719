// What a group is, apart from what works on it: its memory, its files, its log, and how far it has got. A
// part takes this, and names the few other parts that it needs. Private to the group.
//
// Threading: the group's core.
#pragma once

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

  RaftGroupContext context;
  FrameRing ring;
  TailCache tail_cache;
  PartitionSet partitions;
  SegmentWriter segments;
  DerivedState derived_state;
  ReplicatedLog log;
  LeaderBranches participant;

  // StateMachine moves these.
  Index commit{0};         // everything up to here is carried out
  WallMs upgraded_ms = 0;  // when the log got a level above 1, by the clock of its leader then
  // Leadership says so: this node may assign offsets.
  bool leading = false;
};

}  // namespace esc::replica
