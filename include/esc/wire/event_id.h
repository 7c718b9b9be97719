// Reads event ids from record batches and removes duplicate records. An event id is a value that the producer
// puts in a record's key or header, and by which the broker deduplicates records.
//
// All functions take uncompressed records; see PlainRecords in compression.h.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string_view>

#include "esc/base/bytes.h"
#include "esc/base/result.h"
#include "esc/wire/record_checks.h"

namespace esc::wire {

// Where a topic's records carry their id.
struct EventIdRule {
  bool key = false;         // if true, the record key is the id
  std::string_view header;  // otherwise the id is the first header with this name

  // Parses a value of dedup.id: "key" or "header:NAME". The result points into `text`.
  [[nodiscard]] static std::optional<EventIdRule> parse(std::string_view text) {
    constexpr std::string_view kPrefix = "header:";
    if (text == "key") return EventIdRule{.key = true, .header = {}};
    if (!text.starts_with(kPrefix) || text == kPrefix) return std::nullopt;
    return EventIdRule{.key = false, .header = text.substr(kPrefix.size())};
  }
};

// Sets `id` to the record's event id, or to nullopt if the id is missing, null or empty. Scans all headers
// and returns false if they are malformed.
[[nodiscard]] bool read_event_id(const Record& record, const EventIdRule& rule, NullableBytes& id);

// Runs check_records() and also calls f(record index, event id) for every record.
template <class F>
BatchVerdict check_event_ids(BatchView batch, ByteView records, const ProduceBatchLimits& limits,
                             const EventIdRule& rule, F&& f) {
  return check_records(batch, records, limits, [&](std::int32_t number, const Record& record) {
    NullableBytes id;
    if (!read_event_id(record, rule, id)) return false;
    f(number, id);
    return true;
  });
}

// remove_records() returns the batch without the records whose `drop` flag is true. At least one record must
// remain. The function renumbers the offsets consecutively and updates the count, last offset delta, maximum
// timestamp, length and CRC. All other fields, including the producer sequence and the codec, are unchanged.
//
// RewriteBuffers supplies the memory. `plain` is scratch space for a compressed batch, and must be at least
// as large as `records`. `out` receives the result, and must hold kBatchHeaderBytes +
// compressed_bytes_max(codec, records.size()) bytes. The function fails with corruption if the records are
// malformed, and with too_large if a buffer is too small.
struct RewriteBuffers {
  ByteSpan plain;
  ByteSpan out;
};
[[nodiscard]] std::expected<ByteView, Errc> remove_records(BatchView batch, ByteView records,
                                                           std::span<const bool> drop,
                                                           const RewriteBuffers& buffers);

}  // namespace esc::wire
