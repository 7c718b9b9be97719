// CRC-32C (Castagnoli), used by Kafka record batches and the internal formats. It is implemented with ISA-L.
#pragma once

#include <cstdint>

#include "esc/base/bytes.h"

namespace esc {

// Returns the CRC of `bytes`, continuing from an earlier result `crc`: crc32c(a+b) == crc32c(b, crc32c(a)).
[[nodiscard]] std::uint32_t crc32c(ByteView bytes, std::uint32_t crc = 0);

}  // namespace esc
