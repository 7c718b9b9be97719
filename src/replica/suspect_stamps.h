// Identifies batches whose timestamps may come from a clock that was behind, so that retention does
// not delete them early (docs/decisions/0038).
//
// Threading: the Raft group's CPU core; no I/O.
#pragma once

#include <algorithm>
#include <cstdint>

#include "esc/base/feature_level.h"
#include "esc/base/units.h"

namespace esc::replica {

class SuspectStamps {
 public:
  explicit SuspectStamps(bool single_node) : replayed_through_(single_node ? INT64_MAX : -1) {}

  // Stores the result of a periodic check of the wall clock. `log_ms` is the current time of the clock that
  // timestamps Raft log entries (RaftGroupClock::time()).
  void note(WallMs log_ms, bool clock_is_wrong) {
    const WallMs until = log_ms + kMarginMs;
    wrong_through_ = clock_is_wrong ? until : std::min(wrong_through_, until);
    replayed_through_ = std::min(replayed_through_, log_ms);
  }

  // Returns the time from which retention measures a batch's age, or -1 if retention can use the batch's
  // maximum timestamp, `stamp_ms`. `entry_ms` is the time of the batch's Raft log entry.
  //
  // A batch is suspect if it was appended while the clock was wrong. The previous process may have crashed
  // before it saved that fact. A batch replayed from the WAL is therefore also suspect if `stamp_ms` is more
  // than kLateMs before `entry_ms`. For a suspect batch, the result is kUnknown, or `entry_ms` below feature
  // level 4.
  [[nodiscard]] WallMs append_time(WallMs stamp_ms, WallMs entry_ms, FeatureLevel level) const {
    const bool replayed_old = entry_ms <= replayed_through_ && stamp_ms >= 0 && stamp_ms < entry_ms - kLateMs;
    if (replayed_old || entry_ms <= wrong_through_) return level >= kLevelOfUnknownAge ? kUnknown : entry_ms;
    return stamp_ms < 0 ? entry_ms : -1;
  }

 private:
  static constexpr FeatureLevel kLevelOfUnknownAge{4};
  // Marks an unknown append time. Expiry replaces the value once the clock is reliable.
  static constexpr WallMs kUnknown = INT64_MAX;
  // How long a clock that was found wrong is assumed to stay wrong. This spans the time until the next
  // note().
  static constexpr WallMs kMarginMs = 1000;
  static constexpr WallMs kLateMs = 10'000;

  WallMs replayed_through_;    // entries up to this time may come from the previous process
  WallMs wrong_through_ = -1;  // entries up to this time may have been appended with a wrong clock
};

}  // namespace esc::replica
