// Fills and compares buffers. Tests are compiled without optimisation, where a loop over single bytes is
// slow.
#pragma once

#include <cstdint>
#include <cstring>
#include <span>

#include "esc/base/bytes.h"
#include "esc/base/prng.h"

namespace esc {

inline void fill_at_random(std::span<std::byte> bytes, Prng& prng) {
  std::byte* to = bytes.data();
  for (std::size_t left = bytes.size(); left > 0;) {
    const std::uint64_t word = prng.next();
    const std::size_t count = left < sizeof word ? left : sizeof word;
    std::memcpy(to, &word, count);
    to += count;
    left -= count;
  }
}

[[nodiscard]] inline bool begins_with(ByteView bytes, ByteView prefix) {
  return bytes.size() >= prefix.size() &&
         (prefix.empty() || std::memcmp(bytes.data(), prefix.data(), prefix.size()) == 0);
}

[[nodiscard]] inline bool same_bytes(ByteView left, ByteView right) {
  return left.size() == right.size() && begins_with(left, right);
}

}  // namespace esc
