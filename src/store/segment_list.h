// The segments and offsets of a partition log, which a checkpoint saves as PartitionState. It performs no
// I/O.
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
  std::uint32_t generation = 0;  // generation for the file names of new segments
  Offset compacted_until{0};     // keys are unique below this offset
  WallMs tombstones_until = 0;   // when all compacted tombstones may be removed; 0 if there are none

  [[nodiscard]] Segment* active() const { return segments.empty() ? nullptr : segments.back().get(); }
  [[nodiscard]] Segment* find(Offset offset) const;  // null if the offset precedes the first segment
  [[nodiscard]] WallMs max_timestamp() const;
  void snapshot(PartitionState& into) const;
  [[nodiscard]] Offset retention_point(const RetentionRules& rules) const;
  [[nodiscard]] std::optional<WallMs> late_records_expire_at(const RetentionRules& rules) const;
  bool correct_append_times(WallMs now_ms);
};

}  // namespace esc::store
