// The segments of a log, and what they hold: everything that a checkpoint says of it (PartitionState).
// Pure, apart from what the segments own.
#pragma once

#include <memory>
#include <vector>

#include "esc/store/partition_log.h"
#include "segment.h"

namespace esc::store {

struct SegmentList {
  std::vector<std::unique_ptr<Segment>> segments;  // ascending; the last one is active
  Offset log_start{0};
  Offset next{0};
  std::uint64_t bytes = 0;
  std::uint32_t generation = 0;  // of the segments that are appended
  Offset compacted_until{0};     // below it no key occurs twice
  WallMs tombstones_until = 0;   // the compacted part has tombstones that may go then; 0: none

  [[nodiscard]] Segment* active() const { return segments.empty() ? nullptr : segments.back().get(); }
  [[nodiscard]] Segment* find(Offset offset) const;  // null: it is before the first one
  [[nodiscard]] WallMs max_timestamp() const;
  void snapshot(PartitionState& into) const;
  [[nodiscard]] Offset retention_point(const RetentionRules& rules) const;
  bool correct_append_times(WallMs step_ms, WallMs now_ms);
};

}  // namespace esc::store
