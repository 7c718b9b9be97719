// A filler is a batch that occupies offsets without holding a record that consumers see. It is a commit
// marker of producer -1, which Kafka clients skip (docs/decisions/0071-mirrors.md).
#pragma once

#include <array>
#include <cstdint>

#include "esc/base/bytes.h"
#include "esc/base/units.h"

namespace esc::wire {

// The largest number of offsets that a filler occupies, or that a mirror extends a batch to. Compaction can
// extend the batch further, and the range must stay below 2^31.
inline constexpr std::int64_t kFilledOffsetsMax = std::int64_t{1} << 29;

class Filler {
 public:
  // Occupies the offsets from `from` up to but excluding `until`, or the first kFilledOffsetsMax of them.
  Filler(std::int64_t from, std::int64_t until, WallMs timestamp);

  [[nodiscard]] ByteView bytes() const { return ByteView(buffer_).first(size_); }
  [[nodiscard]] std::int64_t next_offset() const { return next_offset_; }

 private:
  std::array<std::byte, 96> buffer_{};
  std::size_t size_ = 0;
  std::int64_t next_offset_;
};

}  // namespace esc::wire
