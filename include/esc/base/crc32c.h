// CRC-32C (Castagnoli), used by Kafka record batches and the internal formats. It is implemented with ISA-L.
#pragma once

#include <cstdint>
#include <optional>

#include "esc/base/bytes.h"

namespace esc {

// Returns the CRC of `bytes`, continuing from an earlier result `crc`: crc32c(a+b) == crc32c(b, crc32c(a)).
[[nodiscard]] std::uint32_t crc32c(ByteView bytes, std::uint32_t crc = 0);

// Returns the bytes before a trailing little-endian CRC-32C, or nullopt if that checksum does not match them.
[[nodiscard]] inline std::optional<ByteView> without_checksum(ByteView bytes) {
  if (bytes.size() < sizeof(std::uint32_t)) return std::nullopt;
  const ByteView checked = bytes.first(bytes.size() - sizeof(std::uint32_t));
  if (load_le<std::uint32_t>(bytes.data() + checked.size()) != crc32c(checked)) return std::nullopt;
  return checked;
}

}  // namespace esc
