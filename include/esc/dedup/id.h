// Hashing of event ids, which producers attach to records for deduplication. A node stores only a 128-bit
// hash.
//
// The hash is SipHash-2-4 with 128-bit output (Aumasson and Bernstein 2012; SIPHASH_128 in the reference
// implementation). The probability of any collision among a billion ids is below 2^-69. Each topic has its
// own hash key. These functions do not allocate.
#pragma once

#include <compare>
#include <cstdint>

#include "esc/base/bytes.h"

namespace esc::dedup {

struct Id {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
  auto operator<=>(const Id&) const = default;
  // Returns true for the all-zero value, which represents a record without an event id.
  [[nodiscard]] bool none() const { return high == 0 && low == 0; }
};
static_assert(sizeof(Id) == 16);

struct IdKey {
  std::uint64_t k0 = 0;
  std::uint64_t k1 = 0;
};

// Returns the unmodified SipHash of `bytes`, which may be empty.
[[nodiscard]] Id siphash128(const IdKey& key, ByteView bytes);
// Hashes an event id. The result is never none().
[[nodiscard]] Id make_id(const IdKey& key, ByteView bytes);
// Derives a topic's hash key from its 16-byte topic id and the cluster id.
[[nodiscard]] IdKey make_key(ByteView topic_id, ByteView cluster_id);

}  // namespace esc::dedup
