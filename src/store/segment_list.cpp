#include "segment_list.h"

#include <algorithm>

namespace esc::store {

Segment* SegmentList::find(Offset offset) const {
  const auto after =
      std::upper_bound(segments.begin(), segments.end(), offset,
                       [](Offset wanted, const auto& segment) { return wanted < segment->base; });
  if (after == segments.begin()) return nullptr;
  return std::prev(after)->get();
}

WallMs SegmentList::max_timestamp() const {
  WallMs newest = -1;
  for (const auto& segment : segments) newest = std::max(newest, segment->max_timestamp);
  return newest;
}

void SegmentList::snapshot(PartitionState& into) const {
  into.log_start_offset = log_start;
  into.next_offset = next;
  into.compacted_until = compacted_until;
  into.tombstones_until = tombstones_until;
  into.segments.clear();
  into.segments.reserve(segments.size());
  for (const auto& segment : segments) {
    into.segments.push_back({segment->base, segment->bytes, segment->generation(), segment->first_timestamp,
                             segment->appended_ms});
  }
}

Offset SegmentList::retention_point(const RetentionRules& rules) const {
  Offset point = log_start;
  std::uint64_t left = bytes;
  for (const auto& entry : segments) {
    const Segment& segment = *entry;
    const bool last = entry == segments.back();
    if (last && !rules.last_too) break;
    WallMs newest = std::max(segment.max_timestamp, segment.appended_ms);
    if (last || segment.max_timestamp < 0) newest = std::max(newest, rules.since_ms);
    const bool too_old = rules.ms >= 0 && newest < rules.now_ms - rules.ms;
    const bool too_much = rules.bytes >= 0 && left - segment.bytes >= static_cast<std::uint64_t>(rules.bytes);
    if (!too_old && !too_much) break;
    left -= segment.bytes;
    point = std::max(point, segment.next);
  }
  return point;
}

bool SegmentList::correct_append_times(WallMs step_ms, WallMs now_ms) {
  bool changed = false;
  for (const auto& segment : segments) {
    WallMs time = segment->appended_ms;
    if (step_ms > 0 && segment->appended_to)
      time = std::min(std::max(time, segment->max_timestamp), now_ms - step_ms) + step_ms;
    time = std::min(time, now_ms);
    if (time == segment->appended_ms) continue;
    segment->appended_ms = time;
    segment->appended_to = changed = true;  // `now_ms` may be wrong too
  }
  return changed;
}

}  // namespace esc::store
