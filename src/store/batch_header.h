// Decodes the header of a Kafka record batch. Unlike wire::BatchView, it does not need the whole batch in
// memory.
#pragma once

#include "esc/base/bytes.h"
#include "esc/base/crc32c.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/wire/record_batch.h"

namespace esc::store {

using wire::kBatchHeaderBytes;

struct BatchHeader {
  Offset base_offset;
  Offset last_offset;
  std::uint64_t bytes = 0;  // size of the whole batch
  std::int32_t leader_epoch = 0;
  std::int8_t magic = 0;
  std::uint32_t crc = 0;
  std::int16_t attributes = 0;
  WallMs base_timestamp = 0;
  WallMs max_timestamp = 0;
  std::int32_t record_count = 0;
};

// Decodes kBatchHeaderBytes at `from` without validation. Use follows() to validate the result.
[[nodiscard]] inline BatchHeader load_batch_header(const std::byte* from) {
  BatchHeader header;
  const auto base = load_be<std::int64_t>(from);
  const auto delta = load_be<std::int32_t>(from + 23);
  // Unsigned addition: damaged bytes must not overflow.
  const auto last =
      static_cast<std::uint64_t>(base) + static_cast<std::uint64_t>(static_cast<std::int64_t>(delta));
  header.base_offset = Offset(base);
  header.last_offset = Offset(static_cast<std::int64_t>(last));
  header.bytes = std::uint64_t{load_be<std::uint32_t>(from + 8)} + wire::kBatchLengthEnd;
  header.leader_epoch = load_be<std::int32_t>(from + 12);
  header.magic = load_be<std::int8_t>(from + 16);
  header.crc = load_be<std::uint32_t>(from + 17);
  header.attributes = load_be<std::int16_t>(from + 21);
  header.base_timestamp = load_be<std::int64_t>(from + 27);
  header.max_timestamp = load_be<std::int64_t>(from + 35);
  header.record_count = load_be<std::int32_t>(from + 57);
  return header;
}

// Returns whether the batch is well formed, starts at offset `expected` and fits in the remaining
// `bytes_left` of its segment. This detects damage in fields that the batch CRC does not cover.
[[nodiscard]] inline bool follows(const BatchHeader& header, Offset expected, std::uint64_t bytes_left) {
  return header.magic == wire::kBatchMagic && header.base_offset == expected &&
         header.bytes >= kBatchHeaderBytes && header.bytes <= bytes_left &&
         header.last_offset >= header.base_offset;
}

// `batch` is the whole batch.
[[nodiscard]] inline bool crc_matches(const BatchHeader& header, ByteView batch) {
  return crc32c(batch.subspan(wire::kBatchCrcFrom)) == header.crc;
}

}  // namespace esc::store
