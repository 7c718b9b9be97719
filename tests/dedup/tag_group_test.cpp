// The vector code of each architecture gives the result of a plain loop.
#include "esc/dedup/tag_group.h"

#include <gtest/gtest.h>

#include <array>

namespace esc::dedup {
namespace {

TEST(TagGroup, finds_every_subset_of_equal_tags) {
  std::array<std::uint8_t, TagGroup::kTags + 1> memory{};
  std::uint8_t* const tags = &memory[1];  // unaligned
  for (unsigned subset = 0; subset < (1U << TagGroup::kTags); ++subset) {
    const auto tag = static_cast<std::uint8_t>(subset * 7);
    for (unsigned i = 0; i < TagGroup::kTags; ++i)
      tags[i] = ((subset >> i) & 1U) != 0 ? tag : static_cast<std::uint8_t>(tag ^ (1U << (i % 8)));
    ASSERT_EQ(TagGroup(tags).matching(tag), subset);
  }
}

}  // namespace
}  // namespace esc::dedup
