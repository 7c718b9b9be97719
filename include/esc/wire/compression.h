// Compression of record batches: gzip, snappy, lz4 and zstd. Not for the data path: the broker stores batches
// as they come, unless their topic has a codec of its own. The codec libraries allocate.
#pragma once

#include <cstddef>
#include <expected>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/wire/record_batch.h"

namespace esc::wire {

// A codec, and how hard it tries: the numbers of Kafka's compression.*.level.
struct CompressionSettings {
  static constexpr int kGzipLevel = -1;
  static constexpr int kLz4Level = 9;
  static constexpr int kZstdLevel = 3;

  Codec codec = Codec::none;
  int level = 0;  // not of snappy

  // With the level that it has unless told otherwise.
  [[nodiscard]] static constexpr CompressionSettings usual(Codec codec) {
    switch (codec) {
      case Codec::gzip: return {codec, kGzipLevel};
      case Codec::lz4: return {codec, kLz4Level};
      case Codec::zstd: return {codec, kZstdLevel};
      default: return {codec, 0};
    }
  }
};

// Both write at most out.size() bytes and return the part of `out` they filled. too_large: it did not fit
// (this bounds decompression bombs). corruption: not the codec's format. Codec::none copies.
//
// Snappy is written with the block framing of Java clients (xerial) and read with or without it; lz4 is the
// frame format with independent blocks, as Java requires.
[[nodiscard]] std::expected<ByteView, Errc> compress(const CompressionSettings& compression, ByteView from,
                                                     ByteSpan out);
[[nodiscard]] inline std::expected<ByteView, Errc> compress(Codec codec, ByteView from, ByteSpan out) {
  return compress(CompressionSettings::usual(codec), from, out);
}
[[nodiscard]] std::expected<ByteView, Errc> decompress(Codec codec, ByteView from, ByteSpan out);

// Room that compress() is sure to be content with.
[[nodiscard]] std::size_t compressed_bytes_max(Codec codec, std::size_t bytes);

// The batch with its own records, which are given uncompressed, in another codec: header, new length, new
// CRC. `out` has kBatchHeaderBytes and compressed_bytes_max() of the records.
[[nodiscard]] std::expected<ByteView, Errc> compress_batch_into(const CompressionSettings& compression,
                                                                BatchView batch, ByteView records,
                                                                ByteSpan out);
// Rewrites a whole uncompressed batch as a compressed one: header, new length, new CRC.
[[nodiscard]] std::expected<ByteView, Errc> compress_batch(Codec codec, BatchView batch, ByteSpan out);
// The records of a batch, ready for a RecordIterator: the payload itself when it is not compressed, else
// decompressed into `scratch`.
[[nodiscard]] std::expected<ByteView, Errc> batch_records(BatchView batch, ByteSpan scratch);

// The records of one batch after another, for those who look into many. Memory: what the largest compressed
// batch so far needed, at most kBytesMax unless the caller allows more.
class PlainRecords {
 public:
  static constexpr std::size_t kBytesMax = 16 * kMiB;

  // Valid until the next call, and as long as the batch. too_large: more than `bytes_max`. corruption.
  [[nodiscard]] std::expected<ByteView, Errc> of(BatchView batch, std::size_t bytes_max = kBytesMax);
  [[nodiscard]] std::size_t bytes_held() const { return buffer_.size(); }

 private:
  std::vector<std::byte> buffer_;
};

}  // namespace esc::wire
