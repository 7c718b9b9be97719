// Tracks whether this node's catalog (the metadata that Raft group 0 replicates) is current. After startup,
// or when a leader reappears after a long absence, the catalog is stale until the node has caught up. A node
// that trusted a stale catalog could report existing topics as unknown or lead partitions of deleted topics.
//
// Losing the leader does not by itself make the catalog stale, because elections take only milliseconds.
// The catalog is stale while it lags behind that of another node.
//
// Threading: the controller's core. The class does no I/O.
#pragma once

#include <optional>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::broker {

class CatalogAge {
 public:
  // If no leader was known for at least this long, the node must catch up again when a leader appears. A
  // normal election takes less time than this.
  static constexpr Nanos kAwayAfter = kSecond;

  struct Look {
    Nanos now = 0;
    bool leader_known = false;  // Raft group 0 has a known leader
    bool caught_up = false;     // the source of the catalog has reached that leader's commit index
    Index committed_change;     // the latest catalog change that is committed on this node
    Index known;                // the latest catalog change that all local cores have applied
    bool lagging = false;       // see catalog::FeedStatus
  };

  [[nodiscard]] bool current() const { return current_ && !lagging_; }
  // Updates the state from an observation. Returns true if current() has changed.
  bool look(const Look& seen) {
    const bool before = current();
    lagging_ = seen.lagging;
    follow_leader(seen);
    return current() != before;
  }

 private:
  void follow_leader(const Look& seen) {
    if (!seen.leader_known) {
      if (lost_at_ == 0) lost_at_ = seen.now;
      wanted_.reset();
      return;
    }
    if (lost_at_ != 0 && seen.now - lost_at_ >= kAwayAfter) away_ = true;
    lost_at_ = 0;
    if (current_ && !away_) return;
    if (seen.caught_up && !wanted_) wanted_ = seen.committed_change;
    current_ = wanted_ && seen.known >= *wanted_;
    if (current_) {
      away_ = false;
      wanted_.reset();
    }
  }

  bool lagging_ = false;
  bool current_ = false;
  bool away_ = false;  // no leader was known for at least kAwayAfter
  Nanos lost_at_ = 0;
  // The catalog counts as current once all local cores have applied it up to this Raft index.
  std::optional<Index> wanted_;
};

}  // namespace esc::broker
