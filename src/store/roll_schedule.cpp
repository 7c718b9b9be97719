#include "roll_schedule.h"

#include <limits>

#include "esc/base/assert.h"

namespace esc::store {

void RollSchedule::set(Offset from, const RollRules& rules) {
  ESC_ASSERT(rules.bytes > 0 && rules.bytes <= kSegmentBytesMax);
  const bool splits = !changes_.empty() && splits_at(from);
  while (!changes_.empty() && changes_.back().from >= from) changes_.pop_back();
  changes_.push_back({from, rules, splits});
}

void RollSchedule::begin_segment(Offset offset) {
  const RollRules rules = at(offset);
  set(offset, rules);
  changes_.back().begins_segment = true;
}

void RollSchedule::passed(Offset next) {
  while (changes_.size() > 1 && changes_[1].from <= next) changes_.erase(changes_.begin());
}

bool RollSchedule::splits_at(Offset offset) const {
  const Change& change = change_at(offset);
  return change.begins_segment && change.from == offset;
}

bool RollSchedule::must_roll(const Extent& segment, const BatchRef& batch) const {
  const RollRules& rules = at(batch.base_offset);
  if (too_large(segment, batch, rules.bytes)) return true;
  if (segment.bytes > 0 && splits_at(batch.base_offset)) return true;
  if (rules.ms < 0 || segment.bytes == 0 || segment.first_timestamp < 0) return false;
  const WallMs newest = load_batch_header(batch.bytes.data()).max_timestamp;
  return newest > segment.first_timestamp && newest - segment.first_timestamp > rules.ms;
}

// Returns the change in effect at `offset`, or the oldest retained change for an earlier offset.
const RollSchedule::Change& RollSchedule::change_at(Offset offset) const {
  for (std::size_t i = changes_.size(); i-- > 1;) {
    if (changes_[i].from <= offset) return changes_[i];
  }
  return changes_.front();
}

bool too_large(const Extent& segment, const BatchRef& batch, std::uint64_t bytes_max) {
  return segment.bytes > 0 && (segment.bytes + batch.bytes.size() > bytes_max ||
                               batch.last_offset - segment.base > std::numeric_limits<std::int32_t>::max());
}

}  // namespace esc::store
