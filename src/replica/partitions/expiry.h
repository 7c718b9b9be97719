// Deletes what topics no longer retain: the leader proposes that partitions begin later. Private to the
// group.
//
// Threading: the group's core.
#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "../group_context.h"
#include "esc/base/level.h"

namespace esc::replica {

struct GroupState;
class Checkpointer;
class Proposals;

// At lower ones a partition's last segment stays, and so do records without a time.
inline constexpr Level kLevelOfQuietExpiry{2};

class Expiry {
 public:
  Expiry(GroupState& group, Proposals& proposals, Checkpointer& checkpointer)
      : group_(group), proposals_(proposals), checkpointer_(checkpointer) {}

  // `time_is_settled`: see Timekeeper.
  std::uint32_t do_work(Nanos now, bool time_is_settled);
  void log_start_committed(PartitionId id) { proposed_.erase(id); }
  void lose_leadership() { proposed_.clear(); }

 private:
  void note_upgrade_time(WallMs now_ms);
  // Whether the partition begins later from now on.
  bool expire(const Partition& partition, WallMs now_ms);

  GroupState& group_;
  Proposals& proposals_;
  Checkpointer& checkpointer_;
  std::set<PartitionId> proposed_;  // their new beginning is not committed yet
  std::optional<WallMs> seen_in_future_ms_;
  Nanos next_pass_ = 0;
  std::size_t cursor_ = 0;
};

}  // namespace esc::replica
