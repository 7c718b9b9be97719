#include "../../src/replica/log/frame_timing.h"

#include <gtest/gtest.h>

namespace esc::replica {
namespace {

TEST(IndexTimes, an_uncommitted_index_has_the_time_at_which_it_was_first_reached) {
  IndexTimes times;
  for (std::uint64_t last = 10; last < 3000; last += 10) {
    // The last three frames are uncommitted, except after every hundredth frame.
    const Index commit(last % 1000 == 0 || last < 30 ? last - 10 : last - 30);
    times.reach(Index(last), static_cast<Nanos>(last), commit);
    times.reach(Index(last), 1, commit);
    EXPECT_EQ(times.time_of(Index(last - 9)), static_cast<Nanos>(last));
    EXPECT_EQ(times.time_of(Index(last + 1)), 0);
    if (commit < Index(last - 10)) {
      EXPECT_EQ(times.time_of(Index(last - 10)), static_cast<Nanos>(last - 10));
    }
  }
}

TEST(IndexTimes, the_newest_frames_share_a_time_if_too_many_are_uncommitted) {
  IndexTimes times;
  for (std::uint64_t index = 1; index <= 100; ++index)
    times.reach(Index(index), static_cast<Nanos>(index), Index(0));
  EXPECT_EQ(times.time_of(Index(63)), 63);
  EXPECT_EQ(times.time_of(Index(100)), 64);
  times.clear();
  EXPECT_EQ(times.time_of(Index(1)), 0);
}

}  // namespace
}  // namespace esc::replica
