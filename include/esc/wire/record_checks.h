// Validation of the individual records in a produced batch. A callback lets the caller inspect each record in
// the same pass.
//
// All functions take uncompressed records; see PlainRecords in compression.h.
#pragma once

#include <algorithm>
#include <vector>

#include "esc/wire/record_batch.h"

namespace esc::wire {

// Returns true if the timestamp is within the allowed range around limits.now_ms, or if the topic uses
// LogAppendTime.
[[nodiscard]] bool timestamp_accepted(std::int64_t timestamp, const ProduceBatchLimits& limits);

// Scans all headers and returns false if one is malformed.
[[nodiscard]] bool headers_well_formed(const Record& record);

// Validates the offset, timestamp, key and size of every record. The callback validates the record headers.
// It is called as read_headers(record index, record) for each otherwise valid record, and must return false
// if the headers are malformed.
template <class F>
BatchVerdict check_records(BatchView batch, ByteView records, const ProduceBatchLimits& limits,
                           F&& read_headers) {
  RecordIterator iterator(records, batch.record_count());
  std::int32_t index = 0;
  std::int64_t max_timestamp = kNoTimestamp;
  while (const auto record = iterator.next()) {
    if (record->offset_delta != index)
      return {ErrorCode::invalid_record, "record offsets are not consecutive", index};
    std::int64_t timestamp = 0;
    if (__builtin_add_overflow(batch.base_timestamp(), record->timestamp_delta, &timestamp) ||
        !timestamp_accepted(timestamp, limits))
      return {ErrorCode::invalid_timestamp, "record timestamp is out of range", index};
    if (limits.compacted && !record->key.has_value())
      return {ErrorCode::invalid_record, "compacted topic needs a key in every record", index};
    if (batch.codec() != Codec::none && record->bytes > limits.decompressed_record_bytes_max)
      return {ErrorCode::invalid_record, "a record exceeds max.decompressed.message.bytes", index};
    if (!read_headers(index, *record)) return {ErrorCode::invalid_record, "malformed record headers", index};
    max_timestamp = std::max(max_timestamp, timestamp);
    ++index;
  }
  if (iterator.failed()) return {ErrorCode::invalid_record, "malformed record", index};
  return {.max_timestamp = max_timestamp};
}
// Returns the indexes of up to `max` records without a key. The broker reports them when a compacted topic
// rejects a batch, so that the client can resend the other records.
[[nodiscard]] inline std::vector<std::int32_t> records_without_key(BatchView batch, ByteView records,
                                                                   std::size_t max) {
  std::vector<std::int32_t> found;
  RecordIterator iterator(records, batch.record_count());
  for (std::int32_t index = 0; found.size() < max; ++index) {
    const auto record = iterator.next();
    if (!record) break;
    if (!record->key) found.push_back(index);
  }
  return found;
}
// Validates every record and its headers, without a callback.
[[nodiscard]] BatchVerdict check_records(BatchView batch, ByteView records, const ProduceBatchLimits& limits);

}  // namespace esc::wire
