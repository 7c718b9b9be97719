// Whether this node's catalog is as new as the cluster's. It is not after a start, and after a while without
// a leader, until everything is here that was committed meanwhile: before that the node might take topics for
// unknown, or lead partitions of topics that were deleted.
//
// A node that loses its leader keeps what it knows: elections take milliseconds.
//
// Pure. Threading: the core of group 0.
#pragma once

#include <optional>
#include <utility>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::broker {

class CatalogAge {
 public:
  // Longer than elections take.
  static constexpr Nanos kAwayAfter = kSecond;

  struct Look {
    Nanos now = 0;
    bool leader_known = false;  // of group 0
    bool caught_up = false;     // group 0 here, with what that leader has told of
    Index was_applied;          // the newest change of the catalog that is committed here...
    Index known;                // ...and the newest that every core has
  };

  [[nodiscard]] bool current() const { return current_; }
  // True: that has changed.
  bool look(const Look& seen) {
    if (!seen.leader_known) {
      if (lost_at_ == 0) lost_at_ = seen.now;
      wanted_.reset();
      return false;
    }
    if (lost_at_ != 0 && seen.now - lost_at_ >= kAwayAfter) away_ = true;
    lost_at_ = 0;
    if (current_ && !away_) return false;
    if (seen.caught_up && !wanted_) wanted_ = seen.was_applied;
    const bool current = wanted_ && seen.known >= *wanted_;
    if (current) {
      away_ = false;
      wanted_.reset();
    }
    return std::exchange(current_, current) != current;
  }

 private:
  bool current_ = false;
  bool away_ = false;  // nobody has led for a while
  Nanos lost_at_ = 0;
  std::optional<Index> wanted_;  // every core needs this change
};

}  // namespace esc::broker
