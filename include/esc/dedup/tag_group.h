// Sixteen adjacent tags of a hash table (see generation.h), which one vector instruction compares at once.
#pragma once

#if defined(__SSE2__)
#include <emmintrin.h>
#elif defined(__aarch64__)
#include <arm_neon.h>
#else
#error "escd supports x86-64 and arm64"
#endif

#include <cstddef>
#include <cstdint>

namespace esc::dedup {

class TagGroup {
 public:
  static constexpr std::size_t kTags = 16;

  // Loads kTags tags, which need no alignment.
  explicit TagGroup(const std::uint8_t* tags);
  // Returns a mask in which bit i is set if tag i equals `tag`.
  [[nodiscard]] unsigned matching(std::uint8_t tag) const;

 private:
#if defined(__SSE2__)
  __m128i tags_;
#else
  uint8x16_t tags_;
#endif
};

#if defined(__SSE2__)

inline TagGroup::TagGroup(const std::uint8_t* tags)
    : tags_(_mm_loadu_si128(reinterpret_cast<const __m128i*>(tags))) {}

inline unsigned TagGroup::matching(std::uint8_t tag) const {
  return static_cast<unsigned>(
      _mm_movemask_epi8(_mm_cmpeq_epi8(tags_, _mm_set1_epi8(static_cast<char>(tag)))));
}

#else

inline TagGroup::TagGroup(const std::uint8_t* tags) : tags_(vld1q_u8(tags)) {}

// NEON cannot collect one bit from each byte. Each equal byte keeps its own bit instead, and each half is
// summed.
inline unsigned TagGroup::matching(std::uint8_t tag) const {
  const uint8x16_t bit_of_byte = vreinterpretq_u8_u64(vdupq_n_u64(0x8040'2010'0804'0201));
  const uint8x16_t bits = vandq_u8(vceqq_u8(tags_, vdupq_n_u8(tag)), bit_of_byte);
  return unsigned{vaddv_u8(vget_low_u8(bits))} | (unsigned{vaddv_u8(vget_high_u8(bits))} << 8U);
}

#endif

}  // namespace esc::dedup
