#include "esc/sim/file_image.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <vector>

#include "esc/base/prng.h"
#include "test_bytes.h"

namespace esc::sim {
namespace {

// An image and the bytes that it must contain.
struct Twin {
  FileImage image;
  std::vector<std::byte> expected;

  void expect_write(std::uint64_t offset, ByteView bytes) {
    expected.resize(std::max(expected.size(), offset + bytes.size()));
    std::ranges::copy(bytes, expected.begin() + static_cast<std::ptrdiff_t>(offset));
  }
  [[nodiscard]] bool agrees_from(std::uint64_t offset) const {
    if (image.size() != expected.size()) return false;
    std::vector<std::byte> found(expected.size() - offset, std::byte{0xee});
    image.read(offset, found);
    return std::equal(found.begin(), found.end(), expected.begin() + static_cast<std::ptrdiff_t>(offset));
  }
};

// Half of the positions are at a page boundary.
std::uint64_t position(Prng& prng, std::uint64_t most) {
  const std::uint64_t any = prng.below(most + 1);
  return prng.chance(1, 2) ? any : any - any % FileImage::kPageBytes;
}

TEST(FileImage, agrees_with_a_vector_through_writes_truncations_and_sharing) {
  constexpr std::uint64_t kRange = 3 * FileImage::kPageBytes;
  Prng prng(1);
  std::array<Twin, 2> twins;
  for (int step = 0; step < 1000; ++step) {
    const std::uint64_t chosen = prng.below(2);
    Twin& twin = twins[chosen];
    const Twin& other = twins[1 - chosen];
    if (const std::uint64_t action = prng.below(8); action == 0) {
      twin = other;
    } else if (action == 1) {
      twin.expected.resize(position(prng, kRange));
      twin.image.resize(twin.expected.size());
    } else if (action < 4) {
      const std::uint64_t offset = position(prng, other.expected.size());
      const std::uint64_t length = position(prng, other.expected.size() - offset);
      twin.image.share(other.image, offset, length);
      twin.expect_write(offset, ByteView(other.expected).subspan(offset, length));
    } else {
      const std::uint64_t offset = position(prng, kRange);
      std::vector<std::byte> bytes(position(prng, kRange));
      if (action > 4) fill_at_random(bytes, prng);
      twin.image.write(offset, bytes);
      twin.expect_write(offset, bytes);
    }
    ASSERT_TRUE(twin.agrees_from(0)) << "step " << step;
    ASSERT_TRUE(other.agrees_from(position(prng, other.expected.size()))) << "step " << step;
  }
}

}  // namespace
}  // namespace esc::sim
