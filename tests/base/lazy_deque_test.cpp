#include "esc/base/lazy_deque.h"

#include <gtest/gtest.h>

#include <algorithm>

namespace esc {
namespace {

TEST(LazyDeque, an_empty_queue_is_a_valid_range) {
  LazyDeque<int> queue;
  EXPECT_EQ(queue.end() - queue.begin(), 0);
  queue.erase_before(std::ranges::lower_bound(queue, 1));
  EXPECT_EQ(queue.size(), 0u);
}

TEST(LazyDeque, erasing_keeps_the_later_items) {
  LazyDeque<int> queue;
  for (int i = 0; i < 1000; ++i) queue.push_back(i);
  queue.erase_before(std::ranges::lower_bound(queue, 700));
  EXPECT_EQ(queue.size(), 300u);
  EXPECT_EQ(*queue.begin(), 700);
  queue.erase_before(queue.end());
  EXPECT_TRUE(queue.empty());
}

}  // namespace
}  // namespace esc
