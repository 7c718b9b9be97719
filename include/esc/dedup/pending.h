// A hash map from event id to offset for records that the leader has appended but not yet committed. It
// detects duplicates of in-flight records. On commit, every replica adds the ids to its Window. A node
// discards its pending ids when it loses leadership.
//
// One core owns the map. It has 24-byte cells, is at most half full and never shrinks.
#pragma once

#include <optional>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/prefetch.h"
#include "esc/dedup/id.h"

namespace esc::dedup {

class Pending {
 public:
  [[nodiscard]] bool empty() const { return used_ == 0; }
  [[nodiscard]] std::size_t size() const { return used_; }
  void prefetch(Id id) const {
    if (!cells_.empty()) esc::prefetch(&cells_[home(id.low)]);
  }
  [[nodiscard]] std::optional<Offset> find(Id id) const;
  // Adds the id and returns nullopt. If the id is already present, returns its existing offset instead.
  std::optional<Offset> insert(Id id, Offset offset) { return insert(id.high, id.low, offset); }
  void erase(Id id);
  void clear();

 private:
  struct Cell {
    Id id;  // none() marks a free cell
    Offset offset;
  };

  std::optional<Offset> insert(std::uint64_t high, std::uint64_t low, Offset offset);
  [[nodiscard]] std::size_t home(std::uint64_t low) const { return low & (cells_.size() - 1); }
  void grow();

  std::vector<Cell> cells_;
  std::size_t used_ = 0;
};

}  // namespace esc::dedup
