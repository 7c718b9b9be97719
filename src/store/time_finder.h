// Finds the first record in a partition log at or after a timestamp. It selects a segment by maximum
// timestamp, looks up the time index, and scans the batch headers. If the matching batch is uncompressed, it
// also scans the records. Any number of searches may be in flight on the owning core.
#pragma once

#include "log_parts.h"

namespace esc::store {

class TimeFinder {
 public:
  explicit TimeFinder(LogParts& log) : log_(log) {}
  void find(TimeOp& op);

 private:
  enum class Walk : std::uint8_t { next, more, found, damaged };
  void enter(TimeOp& op, Offset from);
  void submit(TimeOp& op, std::uint64_t bytes);
  void arrived(TimeOp& op);
  [[nodiscard]] Walk walk_batch(TimeOp& op, ByteView bytes, std::uint64_t& at);
  [[nodiscard]] Walk walk_records(TimeOp& op, ByteView bytes, std::uint64_t& at);

  LogParts& log_;
};

}  // namespace esc::store
