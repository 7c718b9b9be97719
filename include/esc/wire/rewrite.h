// Removes records from a stored batch for log compaction. The remaining records keep their offsets and
// timestamps.
//
// Records must be passed uncompressed; see batch_records() in compression.h.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <span>

#include "esc/base/bytes.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/wire/event_id.h"
#include "esc/wire/record_batch.h"

namespace esc::wire {

// If this attribute is set, the batch's base timestamp is the time from which its tombstones may be removed
// (KIP-534).
inline constexpr std::int16_t kAttributeDeleteHorizon = 0x40;

[[nodiscard]] inline std::optional<WallMs> delete_horizon(BatchView batch) {
  if ((batch.attributes() & kAttributeDeleteHorizon) == 0) return std::nullopt;
  return batch.base_timestamp();
}

struct BatchRewrite {
  // The offset range of the new batch, which must include all remaining records.
  std::int64_t base_offset = 0;
  std::int64_t last_offset = 0;
  std::optional<WallMs> delete_horizon;
};

// Returns a batch with the records whose `keep` flag is nonzero. At least one record must be kept. The codec,
// producer, sequence and leader epoch are unchanged.
//
// Let n be the result of rewrite_plain_bytes(). buffers.out must hold kBatchHeaderBytes +
// compressed_bytes_max(codec, n) bytes. For a compressed batch, buffers.plain must hold n bytes. The function
// fails with corruption if the records are malformed, and with too_large if a buffer is too small.
[[nodiscard]] std::expected<ByteView, Errc> rewrite_batch(BatchView batch, ByteView records,
                                                          std::span<const std::uint8_t> keep,
                                                          const BatchRewrite& rewrite,
                                                          const RewriteBuffers& buffers);
[[nodiscard]] std::size_t rewrite_plain_bytes(std::size_t record_bytes, std::size_t record_count);

// Extends the batch's offset range to `last_offset` without adding records. The range must not shrink.
void stretch_batch(ByteSpan batch, std::int64_t last_offset);
void clear_transactional(ByteSpan batch);
// Removes the producer, the transactional flag and the delete horizon. The records do not change.
void clear_origin(ByteSpan batch);
// Writes an empty batch to `out`. Its offset range runs from `base_offset` to the last offset of `batch`. The
// leader epoch and the timestamps are copied from `batch`.
void write_empty_batch(std::span<std::byte, kBatchHeaderBytes> out, BatchView batch,
                       std::int64_t base_offset);

}  // namespace esc::wire
