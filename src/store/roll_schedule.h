// Determines where a partition log rolls to a new segment. It stores each RollRules with its starting offset.
//
// The result depends only on the batches and the segment, never on how batches were grouped into appends.
// Segments are therefore byte-identical on every replica and after every replay, until they are compacted.
#pragma once

#include <vector>

#include "esc/store/partition_log.h"
#include "segment.h"

namespace esc::store {

// Returns whether the batch would take a non-empty segment beyond `bytes_max` or the index's offset range.
[[nodiscard]] bool too_large(const Extent& segment, const BatchRef& batch, std::uint64_t bytes_max);

class RollSchedule {
 public:
  explicit RollSchedule(const RollRules& rules) { set(Offset(0), rules); }

  // Sets the rules from offset `from` on, replacing any rules scheduled at or after it.
  void set(Offset from, const RollRules& rules);
  // Forces a new segment at `offset`, regardless of the rules.
  void begin_segment(Offset offset);
  // Discards the rules that apply only below `next`, the offset of the next append.
  void passed(Offset next);

  [[nodiscard]] const RollRules& at(Offset offset) const { return change_at(offset).rules; }
  [[nodiscard]] const RollRules& newest() const { return changes_.back().rules; }
  [[nodiscard]] bool splits_at(Offset offset) const;
  // Returns whether the batch must start a new segment.
  [[nodiscard]] bool must_roll(const Extent& segment, const BatchRef& batch) const;

 private:
  struct Change {
    Offset from;
    RollRules rules;
    bool begins_segment = false;  // a roll is forced at `from`
  };
  [[nodiscard]] const Change& change_at(Offset offset) const;

  // Ascending; the first one is in force, the others wait for the offsets they begin at. Never empty.
  std::vector<Change> changes_;
};

}  // namespace esc::store
