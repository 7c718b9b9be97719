// Tracks the highest partition id ever created in a Raft group. A new partition must have a higher id, so a
// leader with outdated metadata cannot recreate a deleted partition. The class can also return the value as
// of any Raft index since the last checkpoint.
//
// Threading: one CPU core.
#pragma once

#include <algorithm>
#include <vector>

#include "esc/base/ids.h"

namespace esc::replica {

class HighestId {
 public:
  [[nodiscard]] PartitionId now() const { return now_; }
  // Returns the highest id as of `index`, which must not precede the last checkpoint.
  [[nodiscard]] PartitionId at(Index index) const {
    PartitionId highest = now_;
    for (auto at = raised_.rbegin(); at != raised_.rend() && at->index > index; ++at)
      highest = std::next(at) != raised_.rend() ? std::next(at)->id : checkpointed_;
    return highest;
  }

  // Sets the highest id to `id`, the partition that the entry at `index` creates. Returns false and changes
  // nothing if `id` is not above the current highest id.
  [[nodiscard]] bool raise(PartitionId id, Index index) {
    if (id <= now_) return false;
    now_ = id;
    raised_.push_back({index, id});
    return true;
  }
  // Adopts the highest id stored in a checkpoint.
  void raise_to(PartitionId id) { now_ = std::max(now_, id); }
  // Discards the history up to `index`, which a checkpoint now covers.
  void checkpointed(Index index) {
    checkpointed_ = at(index);
    std::erase_if(raised_, [index](const Raised& raised) { return raised.index <= index; });
  }

 private:
  struct Raised {
    Index index;
    PartitionId id;
  };
  PartitionId now_{0};
  PartitionId checkpointed_{0};
  std::vector<Raised> raised_;  // one element for each successful raise() since the last checkpoint
};

}  // namespace esc::replica
