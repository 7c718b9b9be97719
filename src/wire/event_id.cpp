#include "esc/wire/event_id.h"

#include <algorithm>
#include <cstring>

#include "batch_rebuilder.h"

namespace esc::wire {
namespace {

// Copies the remaining records to `to`, with new offset deltas.
std::expected<Kept, Errc> copy_kept(ByteView records, std::span<const bool> drop, ByteSpan to) {
  Kept kept;
  for (const bool dropped : drop) {
    RawRecord record;
    if (!record.take(records)) return std::unexpected(Errc::corruption);
    if (dropped) continue;
    record.offset_delta = kept.records;
    if (!kept.add(record, to)) return std::unexpected(Errc::too_large);
  }
  if (!records.empty() || kept.records == 0) return std::unexpected(Errc::corruption);
  return kept;
}

}  // namespace

bool read_event_id(const Record& record, const EventIdRule& rule, NullableBytes& id) {
  id = rule.key ? record.key : std::nullopt;
  if (record.header_count > 0) {
    bool found = rule.key;
    HeaderIterator headers(record);
    while (const auto header = headers.next()) {
      if (found || header->key != rule.header) continue;
      found = true;
      id = header->value;
    }
    if (headers.failed()) return false;
  }
  if (id.has_value() && id->empty()) id.reset();
  return true;
}

std::expected<ByteView, Errc> remove_records(BatchView batch, ByteView records, std::span<const bool> drop,
                                             const RewriteBuffers& buffers) {
  if (buffers.out.size() < kBatchHeaderBytes) return std::unexpected(Errc::too_large);
  const BatchRebuilder rebuilder(batch, buffers);
  const auto kept = copy_kept(records, drop, rebuilder.records());
  if (!kept) return std::unexpected(kept.error());
  const auto compressed = rebuilder.finish(kept->bytes);
  if (!compressed) return std::unexpected(compressed.error());
  const ByteSpan result = *compressed;
  store_be(result.data() + 23, kept->records - 1);
  store_be(result.data() + 35, batch.base_timestamp() + kept->max_timestamp_delta);
  store_be(result.data() + 57, kept->records);
  stamp_crc(result);
  return result;
}

}  // namespace esc::wire
