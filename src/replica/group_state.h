// What a group is, apart from what works on it: its memory, its files, its log, and how far it has got. A
// part takes this, and names the few other parts that it needs. Private to the group.
//
// Threading: the group's core.
#pragma once

#include "group_context.h"
#include "log/replicated_log.h"
#include "memory/memories.h"
#include "partitions/partition_set.h"
#include "partitions/segment_writer.h"
#include "partitions/tails.h"
#include "transactions/leader_shares.h"

namespace esc::replica {

struct GroupState {
  GroupState(GroupContext given, ReplicatedLog::Owner& owner);
  GroupState(const GroupState&) = delete;
  GroupState& operator=(const GroupState&) = delete;

  GroupContext context;
  FrameRing ring;
  Tails tails;
  PartitionSet partitions;
  SegmentWriter segments;
  Memories memories;
  ReplicatedLog log;
  LeaderShares participant;

  // StateMachine moves these.
  Index commit{0};         // everything up to here is carried out
  WallMs upgraded_ms = 0;  // when the log got a level above 1, by the clock of its leader then
  // Leadership says so: this node may assign offsets.
  bool leading = false;
};

}  // namespace esc::replica
