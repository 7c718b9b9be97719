// Deletes what topics no longer retain: the leader proposes that partitions begin later. Private to the
// group.
//
// Threading: the group's core.
#pragma once

#include <cstddef>
#include <optional>
#include <set>

#include "../raft_group_context.h"
#include "esc/base/feature_level.h"

namespace esc::replica {

struct RaftGroupState;
class Checkpointer;
class Proposals;

// At lower ones a partition's last segment stays, and so do records without a time.
inline constexpr FeatureLevel kLevelOfQuietExpiry{2};

class Expiry {
 public:
  Expiry(RaftGroupState& group, Proposals& proposals, Checkpointer& checkpointer)
      : group_(group), proposals_(proposals), checkpointer_(checkpointer) {}

  // `time_is_settled`: see Timekeeper.
  std::uint32_t do_work(Nanos now, bool time_is_settled);
  void log_start_committed(PartitionId id) { proposed_.erase(id); }
  void lose_leadership() { proposed_.clear(); }

 private:
  void note_upgrade_time(WallMs now_ms);
  // Whether the partition begins later from now on.
  bool expire(const Partition& partition, WallMs now_ms);

  RaftGroupState& group_;
  Proposals& proposals_;
  Checkpointer& checkpointer_;
  std::set<PartitionId> proposed_;  // their new beginning is not committed yet
  std::optional<WallMs> seen_in_future_ms_;
  Nanos next_pass_ = 0;
  std::size_t cursor_ = 0;
};

}  // namespace esc::replica
