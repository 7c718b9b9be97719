#include "batch_converter.h"

#include <algorithm>
#include <memory>

#include "esc/client/transactions.h"
#include "esc/wire/filler.h"
#include "esc/wire/rewrite.h"

namespace esc::mirror {
namespace {

// A batch that starts before the end of the copy must be decompressed. The limit is higher than usual,
// because there is no alternative.
constexpr std::size_t kCutBytesMax = 256 * kMiB;
// Compaction in escd extends a batch to little more than 2^30 offsets.
constexpr std::int32_t kSpanMax = (1 << 30) + (1 << 24);

void append_bytes(ByteView bytes, std::vector<std::byte>& out) {
  out.insert(out.end(), bytes.begin(), bytes.end());
}

void append_fillers(std::int64_t from, std::int64_t until, WallMs timestamp, std::vector<std::byte>& out) {
  while (from < until) {
    const wire::Filler filler(from, until, timestamp);
    append_bytes(filler.bytes(), out);
    from = filler.next_offset();
  }
}

// Returns null if the batch can be copied.
const char* defect_of(wire::BatchView batch, std::int64_t end) {
  if (!batch.crc_valid()) return "has a wrong checksum";
  if (batch.size() > kBatchBytesMax) return "is larger than 64 MiB";
  const bool is_valid = batch.base_offset() >= 0 && batch.base_offset() - end <= kGapMax &&
                        batch.last_offset_delta() >= 0 && batch.last_offset_delta() <= kSpanMax &&
                        batch.record_count() >= 0 && batch.record_count() - 1 <= batch.last_offset_delta() &&
                        std::to_underlying(batch.codec()) <= wire::kCodecMax;
  return is_valid ? nullptr : "has an invalid header";
}

// `next` is the offset after the batch according to its header, which may be damaged too.
std::string bad_batch_text(std::int64_t offset, std::string_view defect, std::int64_t next) {
  return "the source's batch at offset " + std::to_string(offset) + " " + std::string(defect) +
         "; repair it there, or drop it with esctl mirror skip" +
         (next > offset ? " --to " + std::to_string(next) : "");
}

}  // namespace

Converted BatchConverter::convert(const wire::FetchResponse::Partition& fetched, std::int64_t end,
                                  std::vector<std::byte>& out) {
  Converted result{.end = end};
  client::AbortedBatches aborted(fetched);
  wire::BatchIterator batches(fetched.records.bytes);
  const char* defect = nullptr;
  std::int64_t next = -1;
  while (const auto batch = batches.next()) {
    defect = defect_of(*batch, result.end);
    const bool has_offsets = batch->last_offset_delta() >= 0 && fetched.high_watermark >= 0 &&
                             batch->base_offset() < fetched.high_watermark - batch->last_offset_delta();
    next = has_offsets ? batch->next_offset() : -1;
    if (defect != nullptr || out.size() + batch->size() > kBatchBytesMax) break;
    const bool is_aborted = aborted.next_is_aborted(*batch);
    if (batch->next_offset() <= result.end) continue;
    Errc code = Errc::not_found;
    if (batch->control())
      append_fillers(end, batch->next_offset(), batch->max_timestamp(), out);
    else if (!is_aborted && batch->record_count() > 0)
      code = append_records(*batch, end, out);
    if (code != Errc::ok && code != Errc::not_found) {
      defect = "has records that cannot be read";
      break;
    }
    if (batch->control() || code == Errc::ok) end = batch->next_offset();
    const bool is_whole = batch->record_count() - 1 == batch->last_offset_delta();
    result.has_gap = result.has_gap || !is_whole || batch->base_offset() > result.end;
    result.end = batch->next_offset();
    result.epoch = is_whole ? batch->leader_epoch() : -1;
    result.newest_timestamp = batch->max_timestamp();
  }
  append_fillers(end, result.end, result.newest_timestamp, out);
  if (const Errc reason = batches.end_reason(); reason != Errc::ok && reason != Errc::torn)
    defect = "is damaged or has a format from before Kafka 0.11";
  if (defect != nullptr) result.problem = bad_batch_text(result.end, defect, next);
  if (plain_.bytes_held() > wire::PlainRecords::kBytesMax) plain_ = {};
  return result;
}

Errc BatchConverter::append_records(wire::BatchView batch, std::int64_t end, std::vector<std::byte>& out) {
  const bool is_cut = batch.base_offset() < end;
  if (is_cut || (batch.base_offset() > end && batch.next_offset() - end <= wire::kFilledOffsetsMax)) {
    const Errc code = rewrite(batch, end, out);
    if (code == Errc::ok || is_cut) return code;
  }
  // These fillers have the timestamp 0, so that no lookup by time finds them.
  append_fillers(end, batch.base_offset(), 0, out);
  append_bytes(batch.bytes(), out);
  wire::clear_origin(ByteSpan(out).last(batch.size()));
  return Errc::ok;
}

// Makes the batch start at `end`.
Errc BatchConverter::rewrite(wire::BatchView batch, std::int64_t end, std::vector<std::byte>& out) {
  const auto records =
      plain_.of(batch, batch.base_offset() < end ? kCutBytesMax : wire::PlainRecords::kBytesMax);
  if (!records) return records.error();
  std::vector<std::uint8_t> keep;
  wire::RecordIterator iterator(*records, batch.record_count());
  while (const auto record = iterator.next())
    keep.push_back(batch.base_offset() + record->offset_delta >= end ? 1 : 0);
  if (iterator.failed()) return Errc::corruption;
  if (std::ranges::count(keep, 1) == 0) return Errc::not_found;
  const std::size_t plain_bytes = wire::rewrite_plain_bytes(records->size(), keep.size());
  const std::size_t out_bytes =
      wire::kBatchHeaderBytes + wire::compressed_bytes_max(batch.codec(), plain_bytes);
  const auto memory = std::make_unique_for_overwrite<std::byte[]>(plain_bytes + out_bytes);
  const wire::RewriteBuffers buffers{{memory.get(), plain_bytes}, {memory.get() + plain_bytes, out_bytes}};
  const auto rewritten = wire::rewrite_batch(
      batch, *records, keep, {.base_offset = end, .last_offset = batch.last_offset()}, buffers);
  if (!rewritten) return rewritten.error();
  if (out.size() + rewritten->size() > kBatchBytesMax + 4 * kMiB) return Errc::too_large;
  append_bytes(*rewritten, out);
  wire::clear_origin(ByteSpan(out).last(rewritten->size()));
  return Errc::ok;
}

}  // namespace esc::mirror
