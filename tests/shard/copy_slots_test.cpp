#include "esc/shard/copy_slots.h"

#include <gtest/gtest.h>

namespace esc::shard {
namespace {

using replica::CopyDirection;
using replica::CopyPriority;

TEST(CopySlots, each_direction_admits_one_holder_until_its_claim_expires) {
  CopySlots slots;
  EXPECT_TRUE(slots.claim({.holder = 1, .now = 0, .until = 10}));
  EXPECT_FALSE(slots.claim({.holder = 2, .now = 9, .until = 30}));
  EXPECT_TRUE(slots.claim({.direction = CopyDirection::out, .holder = 2, .now = 9, .until = 30}));
  EXPECT_TRUE(slots.claim({.holder = 1, .now = 9, .until = 20}));
  EXPECT_FALSE(slots.claim({.holder = 2, .now = 19, .until = 30}));
  EXPECT_TRUE(slots.claim({.holder = 2, .now = 20, .until = 30}));
}

TEST(CopySlots, a_higher_priority_interrupts_and_blocking_copies_run_together) {
  CopySlots slots;
  const auto claim = [&](std::uint32_t holder, CopyPriority priority) {
    return slots.claim({.holder = holder, .priority = priority, .now = 1, .until = 10});
  };
  EXPECT_TRUE(claim(1, CopyPriority::routine));
  EXPECT_TRUE(claim(2, CopyPriority::repair));
  EXPECT_FALSE(claim(1, CopyPriority::routine));
  EXPECT_TRUE(claim(3, CopyPriority::voter));
  EXPECT_FALSE(claim(2, CopyPriority::repair));
  EXPECT_TRUE(claim(4, CopyPriority::blocking));
  EXPECT_TRUE(claim(5, CopyPriority::blocking));
  EXPECT_TRUE(claim(4, CopyPriority::blocking));
  EXPECT_FALSE(claim(3, CopyPriority::voter));
}

}  // namespace
}  // namespace esc::shard
