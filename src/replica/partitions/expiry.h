// Enforces retention. The leader periodically checks each partition and proposes a new log start offset.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "../raft_group_context.h"

namespace esc::replica {

struct RaftGroupState;
class Checkpointer;
class Proposals;

class Expiry {
 public:
  Expiry(RaftGroupState& group, Proposals& proposals, Checkpointer& checkpointer)
      : group_(group), proposals_(proposals), checkpointer_(checkpointer) {}

  // Checks retention when it is due. `time_is_settled` is true if the clock is reliable (see Timekeeper).
  std::uint32_t do_work(Nanos now, bool time_is_settled);
  void log_start_committed(PartitionId id) { proposed_.erase(id); }
  void lose_leadership() { proposed_.clear(); }

 private:
  void note_upgrade_time(WallMs now_ms);
  // Updates Partition::due_deletion(). Returns true if it proposed a new log start offset.
  bool expire(Partition& partition, bool may_delete);

  RaftGroupState& group_;
  Proposals& proposals_;
  Checkpointer& checkpointer_;
  std::set<PartitionId> proposed_;  // partitions with an uncommitted log start offset
  std::optional<WallMs> seen_in_future_ms_;
  Nanos next_pass_ = 0;
  std::size_t cursor_ = 0;
};

}  // namespace esc::replica
