// Log time is a replicated clock, derived from the timestamps that leaders put in Raft log entries. It is
// normally the highest timestamp so far, so it does not go backward when the leaders' clocks differ slightly.
//
// There is one exception. If log time is more than kLogTimeAheadMax ahead of a new entry's timestamp, it is
// reset to that timestamp. This happens when the clocks of a majority of the nodes were far ahead and have
// been corrected.
#pragma once

#include <algorithm>

#include "esc/base/units.h"

namespace esc {

inline constexpr WallMs kLogTimeAheadMax = 3'600'000;

// Returns true if `time` is more than kLogTimeAheadMax ahead of the entry timestamp `stamp`. In that case
// `time` came from a wrong clock. Callers treat state that is dated `time` as if it were dated `stamp`.
[[nodiscard]] constexpr bool was_far_ahead(WallMs time, WallMs stamp) {
  return time > stamp && time - stamp > kLogTimeAheadMax;
}
[[nodiscard]] constexpr WallMs log_time_after(WallMs time, WallMs stamp) {
  return was_far_ahead(time, stamp) ? stamp : std::max(time, stamp);
}

}  // namespace esc
