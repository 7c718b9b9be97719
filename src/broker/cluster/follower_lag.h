// Measures a follower's replication lag as the time since it was last caught up with the leader. The result
// does not depend on the size or number of entries. The class does no I/O.
#pragma once

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::broker {

class FollowerLag {
 public:
  explicit FollowerLag(Nanos now) : had_all_at_(now), marked_at_(now) {}

  // Takes a sample of a follower that has responded recently. `match` is the follower's last durable index,
  // and `last` is the last index of the leader's Raft log.
  void look(Index match, Index last, Nanos now) {
    if (match < mark_) return;
    had_all_at_ = match >= last ? now : marked_at_;
    mark_ = last;
    marked_at_ = now;
  }
  [[nodiscard]] Nanos behind(Nanos now) const { return now - had_all_at_; }

 private:
  Nanos had_all_at_;
  Index mark_;  // the leader's last index at marked_at_
  Nanos marked_at_;
};

}  // namespace esc::broker
