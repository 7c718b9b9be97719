// Decompresses gzip with ISA-L, but accepts only data that zlib accepts.
//
// ISA-L tolerates some malformed block headers, such as incomplete Huffman codes. Consumers use zlib and
// could not read past such a batch. zlib therefore validates each block header, and ISA-L decodes one block
// at a time.
//
// Both functions return nullopt if the input is malformed, unusual or too large for `out`. The caller must
// then use zlib, which determines the result. Memory: about 100 KiB for each calling thread.
#pragma once

#include <optional>

#include "esc/base/bytes.h"

namespace esc::wire {

// Decompresses a DEFLATE stream (RFC 1951) that ends in the last byte of `from`.
[[nodiscard]] std::optional<ByteView> try_fast_inflate(ByteView from, ByteSpan out);
// Decompresses a single gzip member (RFC 1952) without optional header fields.
[[nodiscard]] std::optional<ByteView> try_fast_gunzip(ByteView from, ByteSpan out);

}  // namespace esc::wire
