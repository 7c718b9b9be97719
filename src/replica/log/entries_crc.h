// Computes the CRC-32C of encoded Raft log entries without reading the records of large batches. A batch
// header already holds the CRC of its records, and CRCs of adjacent ranges can be combined (decision 0051).
//
// The functions are stateless and do not allocate.
#pragma once

#include <cstdint>

#include "esc/base/bytes.h"

namespace esc::replica {

// Returns crc32c(a + b), given crc32c(a), crc32c(b) and the size of b.
[[nodiscard]] std::uint32_t combine_crcs(std::uint32_t first, std::uint32_t second,
                                         std::uint32_t second_bytes);

// Returns crc32c(entries), provided that each batch has a correct CRC. If a large batch has changed in
// memory, the result does not match the bytes, so a follower or recovery rejects them.
[[nodiscard]] std::uint32_t entries_crc(ByteView entries);

}  // namespace esc::replica
