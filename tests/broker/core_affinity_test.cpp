#include "../../src/broker/requests/core_affinity.h"

#include <gtest/gtest.h>

namespace esc::broker::test {
namespace {

void count_calls(CoreAffinity& affinity, std::uint32_t core, int calls) {
  for (int i = 0; i < calls; ++i) affinity.count_call(CoreId(core));
}

TEST(CoreAffinity, a_window_needs_both_its_time_and_its_calls) {
  CoreAffinity affinity(CoreId(0), 2, {}, 0);
  count_calls(affinity, 1, 64);
  EXPECT_FALSE(affinity.finish_window(kSecond - 1));
  EXPECT_TRUE(affinity.finish_window(kSecond));
  count_calls(affinity, 1, 63);
  EXPECT_FALSE(affinity.finish_window(100 * kSecond));
}

TEST(CoreAffinity, a_core_needs_three_quarters_of_the_calls) {
  CoreAffinity affinity(CoreId(0), 3, {}, 0);
  count_calls(affinity, 2, 74);
  count_calls(affinity, 1, 26);
  EXPECT_FALSE(affinity.finish_window(kSecond).value().preferred);
  count_calls(affinity, 2, 75);
  count_calls(affinity, 1, 25);
  EXPECT_EQ(affinity.finish_window(2 * kSecond).value().preferred, CoreId(2));
}

TEST(CoreAffinity, a_client_that_alternates_between_cores_stops_moving) {
  CoreId current(0);
  CoreAffinity affinity(current, 2, {}, 0);
  int moves = 0;
  for (std::uint32_t second = 1; second < 1000; ++second) {
    count_calls(affinity, second / 10 % 2, 100);
    const auto window = affinity.finish_window(second * kSecond);
    if (!window || window->preferred.value_or(current) == current) continue;
    current = *window->preferred;
    affinity.back_off();
    ++moves;
  }
  EXPECT_EQ(moves, 2);
}

TEST(CoreLoad, a_busy_core_takes_connections_only_from_a_busier_core) {
  CoreLoad load(0);
  EXPECT_TRUE(load.can_take(0.1, 0.1));
  EXPECT_FALSE(load.can_take(0.5, 0.5));
  load.sample({.bytes = 1'000'000'000}, kSecond);
  EXPECT_FALSE(load.can_take(0.1, 0.6));
  EXPECT_TRUE(load.can_take(0.1, 0.8));
}

TEST(CoreLoad, a_core_that_computes_is_busy_despite_little_io) {
  CoreLoad load(0);
  load.sample({.operations = 10'000, .busy = 800 * kMillisecond}, kSecond);
  EXPECT_TRUE(load.is_overloaded());
  EXPECT_FALSE(load.can_take(0.01, 0.5));
  EXPECT_NEAR(load.of_connection(estimate_load(2'500, 0, kSecond)), 0.2, 0.001);
}

TEST(CoreLoad, a_departed_connection_is_subtracted_once) {
  CoreLoad load(0);
  load.sample({.busy = 900 * kMillisecond}, kSecond);
  load.add(-0.3);
  load.sample({.busy = 1500 * kMillisecond}, 2 * kSecond);
  EXPECT_NEAR(load.value(), 0.6, 0.001);
}

TEST(CoreLoad, a_moved_connection_counts_until_a_whole_sample_includes_it) {
  CoreLoad load(0);
  load.add(0.3);
  EXPECT_FALSE(load.can_take(0.3, 0.3));
  load.sample({}, kSecond);
  EXPECT_FALSE(load.can_take(0.3, 0.3));
  load.sample({}, 2 * kSecond);
  EXPECT_TRUE(load.can_take(0.3, 0.3));
}

}  // namespace
}  // namespace esc::broker::test
