// Compression of record batches with gzip, snappy, lz4 and zstd. The codec libraries allocate, so these
// functions are not for the hot path. The broker stores batches as received unless the topic specifies a
// codec.
#pragma once

#include <cstddef>
#include <expected>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/result.h"
#include "esc/base/units.h"
#include "esc/wire/record_batch.h"

namespace esc::wire {

// A codec and its level, with the values of Kafka's compression.*.level settings.
struct CompressionSettings {
  static constexpr int kGzipLevel = -1;
  static constexpr int kLz4Level = 9;
  static constexpr int kZstdLevel = 3;

  Codec codec = Codec::none;
  int level = 0;  // ignored for snappy

  // Returns the codec with its default level.
  [[nodiscard]] static constexpr CompressionSettings usual(Codec codec) {
    switch (codec) {
      case Codec::gzip: return {codec, kGzipLevel};
      case Codec::lz4: return {codec, kLz4Level};
      case Codec::zstd: return {codec, kZstdLevel};
      default: return {codec, 0};
    }
  }
};

// compress() and decompress() return the filled part of `out`. They fail with too_large if the result does
// not fit, which limits decompression bombs, and with corruption if the input is malformed. Codec::none
// copies the input.
//
// Snappy is written with the block framing of Java clients (xerial) and is read with or without it. lz4 uses
// the frame format with independent blocks, as Java requires.
[[nodiscard]] std::expected<ByteView, Errc> compress(const CompressionSettings& compression, ByteView from,
                                                     ByteSpan out);
[[nodiscard]] inline std::expected<ByteView, Errc> compress(Codec codec, ByteView from, ByteSpan out) {
  return compress(CompressionSettings::usual(codec), from, out);
}
[[nodiscard]] std::expected<ByteView, Errc> decompress(Codec codec, ByteView from, ByteSpan out);

// Returns an output size that is always sufficient for compress().
[[nodiscard]] std::size_t compressed_bytes_max(Codec codec, std::size_t bytes);

// Writes a copy of `batch` to `out`, compressed as `compression` specifies and with an updated length and
// CRC. `records` holds the batch's uncompressed records. `out` must hold at least kBatchHeaderBytes +
// compressed_bytes_max(codec, records.size()) bytes.
[[nodiscard]] std::expected<ByteView, Errc> compress_batch_into(const CompressionSettings& compression,
                                                                BatchView batch, ByteView records,
                                                                ByteSpan out);
// Writes a compressed copy of an uncompressed batch, with updated length and CRC.
[[nodiscard]] std::expected<ByteView, Errc> compress_batch(Codec codec, BatchView batch, ByteSpan out);
// Returns the uncompressed records of a batch for a RecordIterator. A compressed batch is decompressed into
// `scratch`; otherwise the result is the payload itself.
[[nodiscard]] std::expected<ByteView, Errc> batch_records(BatchView batch, ByteSpan scratch);

// Decompresses successive batches into a reusable buffer. The buffer grows to fit the largest batch so far,
// up to kBytesMax unless the caller allows more.
class PlainRecords {
 public:
  static constexpr std::size_t kBytesMax = 16 * kMiB;

  // Returns the uncompressed records. The result points into this object's buffer or into the batch. It
  // becomes invalid at the next call, or when the batch's memory is released. Fails with too_large if the
  // records decompress to more than `bytes_max`, and with corruption if decompression fails.
  [[nodiscard]] std::expected<ByteView, Errc> of(BatchView batch, std::size_t bytes_max = kBytesMax);
  [[nodiscard]] std::size_t bytes_held() const { return buffer_.size(); }

 private:
  std::vector<std::byte> buffer_;
};

}  // namespace esc::wire
