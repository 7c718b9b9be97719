// Rebuilds a record batch from a subset of its records.
//
// The caller writes the records to keep into records(). finish() then copies the original header and
// compresses the records with the original codec. The caller updates all header fields except the length,
// including the CRC.
#pragma once

#include <cstring>
#include <expected>
#include <limits>

#include "esc/wire/compression.h"
#include "esc/wire/event_id.h"
#include "esc/wire/record_batch.h"

namespace esc::wire {

// A record whose key, value and headers remain encoded.
struct RawRecord {
  std::byte attributes{};
  std::int64_t timestamp_delta = 0;
  std::int32_t offset_delta = 0;
  ByteView after;  // key, value, headers

  // Consumes the first record of `rest`. Returns false if it is malformed.
  [[nodiscard]] bool take(ByteView& rest);
  // Returns the number of bytes that put() writes.
  [[nodiscard]] std::size_t bytes() const;
  // Encodes the record at `to` and returns the end of the output.
  std::byte* put(std::byte* to) const;

 private:
  [[nodiscard]] std::size_t body_bytes() const;
};

// Totals of the records copied to the new batch.
struct Kept {
  std::size_t bytes = 0;
  std::int32_t records = 0;
  // relative to the new base timestamp
  std::int64_t max_timestamp_delta = std::numeric_limits<std::int64_t>::min();

  // Appends the record to those already in `to`. Returns false if it does not fit.
  [[nodiscard]] bool add(const RawRecord& record, ByteSpan to);
};

class BatchRebuilder {
 public:
  // `buffers.out` must have space for at least a batch header.
  BatchRebuilder(BatchView batch, const RewriteBuffers& buffers)
      : batch_(batch), out_(buffers.out), plain_(compresses() ? buffers.plain : payload()) {}

  // Returns the buffer for the uncompressed records.
  [[nodiscard]] ByteSpan records() const { return plain_; }

  // Returns the batch built from the first `record_bytes` bytes of records(), or the error of compress().
  [[nodiscard]] std::expected<ByteSpan, Errc> finish(std::size_t record_bytes) const {
    std::size_t payload_bytes = record_bytes;
    if (compresses()) {
      const auto compressed = compress(batch_.codec(), plain_.first(record_bytes), payload());
      if (!compressed) return std::unexpected(compressed.error());
      payload_bytes = compressed->size();
    }
    const ByteSpan result = out_.first(kBatchHeaderBytes + payload_bytes);
    std::memcpy(result.data(), batch_.bytes().data(), kBatchHeaderBytes);
    store_be(result.data() + 8, static_cast<std::int32_t>(result.size() - kBatchLengthEnd));
    return result;
  }

 private:
  [[nodiscard]] bool compresses() const { return batch_.codec() != Codec::none; }
  [[nodiscard]] ByteSpan payload() const { return out_.subspan(kBatchHeaderBytes); }

  BatchView batch_;
  ByteSpan out_;
  ByteSpan plain_;
};

}  // namespace esc::wire
