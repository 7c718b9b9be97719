// Log time is a replicated clock, derived from the timestamps that leaders put in Raft log entries. It does
// not go backward when the leaders' clocks differ slightly. It does go back if it is more than
// kLogTimeAheadMax ahead of a new entry, which happens after a majority of the clocks was wrong and has been
// corrected.
#pragma once

#include <algorithm>

#include "esc/base/units.h"

namespace esc {

inline constexpr WallMs kLogTimeAheadMax = 3'600'000;

// Returns whether `time` is more than kLogTimeAheadMax ahead of the entry timestamp `stamp`. Callers then
// measure the age of state recorded at `time` from `stamp` instead.
[[nodiscard]] constexpr bool was_far_ahead(WallMs time, WallMs stamp) {
  return time > stamp && time - stamp > kLogTimeAheadMax;
}
[[nodiscard]] constexpr WallMs log_time_after(WallMs time, WallMs stamp) {
  return was_far_ahead(time, stamp) ? stamp : std::max(time, stamp);
}

}  // namespace esc
