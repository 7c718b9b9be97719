// Counts the partitions of a Raft group that receive batches, to decide whether deferring their segment
// writes and syncs saves work (decision 0052). A partition is active if it received a batch in a window of
// time.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <algorithm>
#include <cstdint>
#include <utility>

#include "esc/replica/partition.h"

namespace esc::replica {

class PartitionActivity {
 public:
  PartitionActivity(Nanos checkpoint_interval, std::uint32_t active_min)
      : window_(std::min(checkpoint_interval, kWindowMax)), active_min_(active_min) {}

  // Starts a new window if the current one has ended.
  void advance(Nanos now) {
    if (now < window_end_) return;
    active_before_ = now < window_end_ + window_ ? active_ : 0;
    active_ = 0;
    window_end_ = now + window_;
    ++window_number_;
  }
  void add(SegmentBacklog& backlog) {
    if (std::exchange(backlog.active_in, window_number_) != window_number_) ++active_;
    if (!std::exchange(backlog.unsynced, true)) ++unsynced_;
  }
  // Call this when the partition's sync begins or its backlog is discarded.
  void synced(SegmentBacklog& backlog) {
    if (backlog.bytes == 0 && std::exchange(backlog.unsynced, false)) --unsynced_;
  }

  // Returns true if many partitions are active, and mostly the same ones as before. The second condition also
  // limits the open files and the syncs of a shutdown to twice their number without deferral.
  [[nodiscard]] bool worth_deferring() const {
    const std::uint32_t active = std::max(active_, active_before_);
    return active >= active_min_ && unsynced_ <= 2 * active;
  }
  // Returns the longest time for which a write or a checkpoint is deferred.
  [[nodiscard]] Nanos delay_max() const { return kWindowsDeferred * window_; }

 private:
  static constexpr Nanos kWindowMax = 3 * kSecond;
  static constexpr Nanos kWindowsDeferred = 10;

  Nanos window_;
  std::uint32_t active_min_;
  Nanos window_end_ = 0;
  std::uint64_t window_number_ = 1;
  std::uint32_t active_ = 0;         // in the current window
  std::uint32_t active_before_ = 0;  // in the previous window
  std::uint32_t unsynced_ = 0;       // backlogs whose `unsynced` is set
};

}  // namespace esc::replica
