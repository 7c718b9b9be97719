#include "esc/wire/filler.h"

#include <algorithm>

#include "esc/base/assert.h"
#include "esc/wire/rewrite.h"

namespace esc::wire {

Filler::Filler(std::int64_t from, std::int64_t until, WallMs timestamp)
    : next_offset_(from + std::min(until - from, kFilledOffsetsMax)) {
  // The key has the version and the type, and the value has the version and the coordinator epoch.
  constexpr std::array<std::byte, 4> kCommit{std::byte{0}, std::byte{0}, std::byte{0}, std::byte{1}};
  constexpr std::array<std::byte, 6> kValue{};
  constexpr std::array<std::uint8_t, 1> kKeep{1};
  decltype(buffer_) room{};
  BatchBuilder builder(room, {.base_offset = next_offset_ - 1, .transactional = true, .control = true});
  const bool fits = builder.append(timestamp, ByteView(kCommit), ByteView(kValue));
  ESC_ASSERT(fits && from < until);
  const BatchView marker = *BatchView::parse(builder.finish());
  const auto extended =
      rewrite_batch(marker, marker.payload(), kKeep, {.base_offset = from, .last_offset = next_offset_ - 1},
                    {.out = buffer_});
  ESC_ASSERT(extended.has_value());
  size_ = extended->size();
}

}  // namespace esc::wire
