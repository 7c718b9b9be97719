// A batch that is written anew from some of its records. Private to the module.
//
// Pure. The caller writes the records it keeps to records(), then finish() packs them with the batch's codec
// behind a copy of its header; what else changes in the header, and the CRC, is the caller's.
#pragma once

#include <cstring>
#include <expected>
#include <limits>

#include "esc/wire/compression.h"
#include "esc/wire/event_id.h"
#include "esc/wire/record_batch.h"

namespace esc::wire {

// One record as it lies in the batch.
struct RawRecord {
  std::byte attributes{};
  std::int64_t timestamp_delta = 0;
  std::int32_t offset_delta = 0;
  ByteView after;  // key, value, headers

  // Takes the first of `rest`; false: it is damaged.
  [[nodiscard]] bool take(ByteView& rest);
  // What put() writes.
  [[nodiscard]] std::size_t bytes() const;
  // The end of what it wrote.
  std::byte* put(std::byte* to) const;

 private:
  [[nodiscard]] std::size_t body_bytes() const;
};

// What has been copied to the new batch.
struct Kept {
  std::size_t bytes = 0;
  std::int32_t records = 0;
  std::int64_t max_timestamp_delta = std::numeric_limits<std::int64_t>::min();  // from the new base

  // False: `to`, where all of them go, has no room for it.
  [[nodiscard]] bool add(const RawRecord& record, ByteSpan to);
};

class BatchRebuilder {
 public:
  // `buffers.out` holds a batch header at least.
  BatchRebuilder(BatchView batch, const RewriteBuffers& buffers)
      : batch_(batch), out_(buffers.out), plain_(compresses() ? buffers.plain : payload()) {}

  // Room for the records, uncompressed.
  [[nodiscard]] ByteSpan records() const { return plain_; }

  // The whole batch, with the length of `record_bytes` bytes of records. Errors: compress().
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
