#include "segment_list.h"

#include <algorithm>

namespace esc::store {
namespace {

// A record is late if it is appended more than this time after its timestamp.
constexpr WallMs kLateMs = 3'600'000;

// Returns the time from which retention measures the age of the segment's records.
WallMs ages_from(const Segment& segment, bool is_last, const RetentionRules& rules) {
  WallMs time = std::max(segment.newest_time(rules.clock_steps_ms), segment.appended_ms);
  if (segment.max_timestamp < 0) time = std::max(time, segment.written_ms);
  return is_last || segment.max_timestamp < 0 ? std::max(time, rules.since_ms) : time;
}

WallMs stays_until(const Segment& segment, const RetentionRules& rules) {
  return segment.written_ms < 0 ? INT64_MIN : segment.written_ms + std::min(rules.ms, kLateRecordsStayMs);
}

}  // namespace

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
                             segment->appended_ms, segment->written_ms});
  }
}

Offset SegmentList::retention_point(const RetentionRules& rules) const {
  Offset point = log_start;
  std::uint64_t left = bytes;
  for (const auto& entry : segments) {
    const Segment& segment = *entry;
    const bool last = entry == segments.back();
    if (last && !rules.last_too) break;
    const bool too_old = rules.ms >= 0 && ages_from(segment, last, rules) < rules.now_ms - rules.ms &&
                         stays_until(segment, rules) < rules.now_ms;
    const bool too_much = rules.bytes >= 0 && left - segment.bytes >= static_cast<std::uint64_t>(rules.bytes);
    if (!too_old && !too_much) break;
    left -= segment.bytes;
    point = std::max(point, segment.next);
  }
  return point;
}

std::optional<WallMs> SegmentList::late_records_expire_at(const RetentionRules& rules) const {
  if (rules.ms < 0) return std::nullopt;
  for (const auto& segment : segments) {
    const WallMs from = ages_from(*segment, segment == segments.back(), rules);
    if (from >= rules.now_ms + kLateRecordsStayMs - rules.ms) break;
    const WallMs until = stays_until(*segment, rules);
    const bool is_late =
        segment->max_timestamp >= 0 && segment->max_timestamp < segment->written_ms - kLateMs;
    if (is_late && segment->next > log_start && from <= until - rules.ms) return until;
  }
  return std::nullopt;
}

bool SegmentList::correct_append_times(WallMs now_ms) {
  bool changed = false;
  for (const auto& segment : segments) {
    for (WallMs* const time : {&segment->appended_ms, &segment->written_ms}) {
      changed = changed || *time > now_ms;
      *time = std::min(*time, now_ms);
    }
  }
  return changed;
}

}  // namespace esc::store
