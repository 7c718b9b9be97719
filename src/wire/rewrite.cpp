#include "esc/wire/rewrite.h"

#include <algorithm>
#include <cstring>
#include <limits>

#include "batch_rebuilder.h"
#include "esc/base/assert.h"

namespace esc::wire {
namespace {

// The maximum growth of a record through longer deltas and a longer length prefix.
constexpr std::size_t kGrowthBytesMax = 20;

// Uses unsigned arithmetic, because a client's delta may overflow.
std::int64_t sum(std::int64_t a, std::int64_t b) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(a) + static_cast<std::uint64_t>(b));
}

std::int64_t difference(std::int64_t a, std::int64_t b) {
  return static_cast<std::int64_t>(static_cast<std::uint64_t>(a) - static_cast<std::uint64_t>(b));
}

struct Shift {
  std::int64_t timestamp = 0;
  std::int64_t offset = 0;
  std::int64_t offset_delta_max = 0;
};

std::expected<Kept, Errc> copy_shifted(ByteView records, std::span<const std::uint8_t> keep,
                                       const Shift& shift, ByteSpan to) {
  Kept kept;
  for (const std::uint8_t stays : keep) {
    RawRecord record;
    if (!record.take(records)) return std::unexpected(Errc::corruption);
    if (stays == 0) continue;
    record.timestamp_delta = sum(record.timestamp_delta, shift.timestamp);
    const std::int64_t offset_delta = record.offset_delta + shift.offset;
    if (offset_delta < 0 || offset_delta > shift.offset_delta_max) return std::unexpected(Errc::corruption);
    record.offset_delta = static_cast<std::int32_t>(offset_delta);
    if (!kept.add(record, to)) return std::unexpected(Errc::too_large);
  }
  if (!records.empty() || kept.records == 0) return std::unexpected(Errc::corruption);
  return kept;
}

}  // namespace

std::size_t rewrite_plain_bytes(std::size_t record_bytes, std::size_t record_count) {
  return record_bytes + (record_count + 2) * kGrowthBytesMax;
}

std::expected<ByteView, Errc> rewrite_batch(BatchView batch, ByteView records,
                                            std::span<const std::uint8_t> keep, const BatchRewrite& rewrite,
                                            const RewriteBuffers& buffers) {
  const std::int64_t span = rewrite.last_offset - rewrite.base_offset;
  ESC_ASSERT(span >= 0);
  ESC_ASSERT(span <= std::numeric_limits<std::int32_t>::max());
  if (buffers.out.size() < kBatchHeaderBytes) return std::unexpected(Errc::too_large);
  const std::int64_t base_timestamp = rewrite.delete_horizon.value_or(batch.base_timestamp());
  const Shift shift{difference(batch.base_timestamp(), base_timestamp),
                    batch.base_offset() - rewrite.base_offset, span};
  const BatchRebuilder rebuilder(batch, buffers);
  const auto kept = copy_shifted(records, keep, shift, rebuilder.records());
  if (!kept) return std::unexpected(kept.error());
  const auto compressed = rebuilder.finish(kept->bytes);
  if (!compressed) return std::unexpected(compressed.error());
  const ByteSpan result = *compressed;
  store_be(result.data(), rewrite.base_offset);
  if (rewrite.delete_horizon.has_value()) {
    store_be(result.data() + 21, static_cast<std::int16_t>(batch.attributes() | kAttributeDeleteHorizon));
  }
  store_be(result.data() + 23, static_cast<std::int32_t>(span));
  store_be(result.data() + 27, base_timestamp);
  // With LogAppendTime, maxTimestamp is the timestamp of every record and must not change.
  if (!batch.log_append_time()) store_be(result.data() + 35, sum(base_timestamp, kept->max_timestamp_delta));
  store_be(result.data() + 57, kept->records);
  stamp_crc(result);
  return result;
}

void stretch_batch(ByteSpan batch, std::int64_t last_offset) {
  const auto base = load_be<std::int64_t>(batch.data());
  const std::int64_t delta = last_offset - base;
  const auto before = load_be<std::int32_t>(batch.data() + 23);
  ESC_ASSERT(delta >= before);
  ESC_ASSERT(delta <= std::numeric_limits<std::int32_t>::max());
  if (delta == before) return;
  store_be(batch.data() + 23, static_cast<std::int32_t>(delta));
  stamp_crc(batch);
}

void clear_transactional(ByteSpan batch) {
  const auto attributes = load_be<std::int16_t>(batch.data() + 21);
  store_be(batch.data() + 21, static_cast<std::int16_t>(attributes & ~kAttributeTransactional));
  stamp_crc(batch);
}

void clear_origin(ByteSpan batch) {
  constexpr std::int16_t kCleared = kAttributeTransactional | kAttributeDeleteHorizon;
  const BatchView view = *BatchView::parse(batch);
  if (view.producer_id() == kNoProducerId && (view.attributes() & kCleared) == 0) return;
  store_be(batch.data() + 21, static_cast<std::int16_t>(view.attributes() & ~kCleared));
  store_be(batch.data() + 43, kNoProducerId);
  store_be(batch.data() + 51, std::int16_t{-1});
  store_be(batch.data() + 53, std::int32_t{-1});
  stamp_crc(batch);
}

void write_empty_batch(std::span<std::byte, kBatchHeaderBytes> out, BatchView batch,
                       std::int64_t base_offset) {
  std::ranges::copy(batch.bytes().first(kBatchHeaderBytes), out.begin());
  store_be(out.data(), base_offset);
  store_be(out.data() + 8, static_cast<std::int32_t>(kBatchHeaderBytes - kBatchLengthEnd));
  store_be(out.data() + 21, std::int16_t{0});
  store_be(out.data() + 23, static_cast<std::int32_t>(batch.last_offset() - base_offset));
  store_be(out.data() + 57, std::int32_t{0});
  stamp_crc(out);
}

}  // namespace esc::wire
