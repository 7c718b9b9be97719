#include "../../src/flight/analysis.h"

#include <gtest/gtest.h>

#include <sstream>

#include "../../src/flight/sampling_rate.h"
#include "../../src/flight/scheduler.h"
#include "timelines.h"

namespace esc::flight {
namespace {

constexpr Nanos at_ms(Nanos ms) {
  return kStart + ms * kMillisecond;
}

struct Analysis : testing::Test {
  [[nodiscard]] RecordedRequest result() const {
    return analyze({timeline, kSlowProduce, 1}, {NodeId(1), CoreId(0), cores});
  }
  [[nodiscard]] std::string_view cause() const { return name_of(result().cause.stage); }
  void happens(Event event, Nanos from_ms, Nanos to_ms, std::size_t core = 0) {
    cores[core].add(event, {at_ms(from_ms), at_ms(to_ms), (to_ms - from_ms) * kMillisecond});
  }

  Timeline timeline = on_disk(20 * kMillisecond);
  std::vector<CoreActivity> cores{2};
};

TEST_F(Analysis, spans_follow_the_replica_that_completed_the_majority) {
  timeline.dispatched = at_ms(1);
  timeline.append.frame = {
      .sealed = at_ms(2), .follower = NodeId(3), .sent = at_ms(4), .follower_write = 13 * kMillisecond};
  EXPECT_EQ(result().spans, (std::vector<Span>{{Stage::queue, 1, 1000},
                                               {Stage::disk, 1, 1000},
                                               {Stage::flow_control, 3, 2000},
                                               {Stage::replication, 3, 3000},
                                               {Stage::disk, 3, 13'000}}));
  EXPECT_EQ(result().cause, (Cause{Api::produce, Stage::disk, 3, Event::none, 5000}));
  timeline.append.frame.follower_write = 0;
  EXPECT_EQ(cause(), "replication");
}

TEST_F(Analysis, a_write_time_from_a_follower_cannot_exceed_the_round_trip) {
  timeline.append.frame = {.follower = NodeId(2), .sent = at_ms(15), .follower_write = 4000 * kSecond};
  EXPECT_EQ(result().spans, (std::vector<Span>{{Stage::flow_control, 2, 15'000}, {Stage::disk, 2, 5000}}));
}

TEST_F(Analysis, waits_without_a_commit_and_after_it_have_their_own_stages) {
  timeline.append.committed = 0;
  EXPECT_EQ(cause(), "quorum");
  timeline.append.committed = at_ms(1);
  EXPECT_EQ(cause(), "transaction");
  timeline.append.awaited = NodeId(3);
  EXPECT_EQ(result().spans.back(), (Span{Stage::min_insync, 3, 19'000}));
}

TEST_F(Analysis, the_most_specific_stall_of_the_core_replaces_the_longest_span) {
  EXPECT_EQ(cause(), "disk");
  happens(Event::late_wake_up, 1, 19);
  EXPECT_EQ(cause(), "paused");
  happens(Event::long_iteration, 1, 19);
  EXPECT_EQ(cause(), "event_loop");
  happens(Event::run_queue, 1, 19);
  EXPECT_EQ(cause(), "cpu");
  happens(Event::paused, 1, 19);
  EXPECT_EQ(cause(), "paused");
  happens(Event::steal, 1, 19);
  EXPECT_EQ(cause(), "steal");
}

TEST_F(Analysis, a_busy_core_is_not_the_cause_while_it_polls_for_a_slow_disk) {
  happens(Event::run_queue, 0, 20);
  happens(Event::long_iteration, 0, 20);
  timeline.append.polled = at_ms(17);
  EXPECT_EQ(cause(), "disk");
}

TEST_F(Analysis, only_an_unusual_run_queue_wait_explains_a_short_request) {
  timeline = on_disk(6 * kMillisecond);
  cores[0].add(Event::run_queue, {at_ms(-10), at_ms(15), 5 * kMillisecond});
  EXPECT_EQ(cause(), "cpu");
  cores[0] = {};
  for (Nanos ms = -5010; ms < 15; ms += 25)
    cores[0].add(Event::run_queue, {at_ms(ms), at_ms(ms + 25), 5 * kMillisecond});
  EXPECT_EQ(cause(), "disk");
}

TEST_F(Analysis, another_core_shares_the_disk_but_not_its_event_loop) {
  happens(Event::long_iteration, 0, 20, 1);
  cores[1].set_running(Event::checkpoint, at_ms(2));
  EXPECT_EQ(result().cause, (Cause{Api::produce, Stage::disk, 1, Event::checkpoint, 5000}));
  EXPECT_EQ(result().events.back(), (Overlap{Event::checkpoint, 2000, 20'000, 18'000}));
}

TEST(StealTimes, count_from_the_previous_update) {
  StealTimes times;
  std::istringstream first(
      "cpu  9 9 9 9 9 9 9 9 9 9\ncpu0 1 1 1 1 1 1 1 100 0 0\ncpu5 1 1 1 1 1 1 1 7 0 0\nintr 3\n");
  times.update(first);
  EXPECT_EQ(times.of(0), 0);
  std::istringstream second(
      "cpu  9 9 9 9 9 9 99 99 9 9\ncpu0 2 2 2 2 2 2 2 100 0 0\ncpu5 2 2 2 2 2 2 2 11 0 0\n");
  times.update(second);
  EXPECT_EQ(times.of(5), 40 * kMillisecond);
  EXPECT_EQ(times.of(std::nullopt), 20 * kMillisecond);
}

TEST(SamplingRate, keeps_the_share_of_the_cpu_time_within_the_limits_of_the_interval) {
  SamplingRate rate;
  Nanos thread = 0;
  Nanos process = 0;
  const auto after_a_second = [&](Nanos per_wake_up, Nanos of_process) {
    rate.adapt(thread += per_wake_up * kSecond / rate.interval(), process += of_process);
    return (rate.interval() + kMillisecond / 2) / kMillisecond;
  };
  EXPECT_EQ(after_a_second(100 * kMicrosecond, kSecond / 2), 50);
  EXPECT_EQ(after_a_second(100 * kMicrosecond, kSecond / 2), 50);
  EXPECT_EQ(after_a_second(100 * kMicrosecond, 0), 100);
  EXPECT_EQ(after_a_second(10 * kMicrosecond, kSecond), 25);
}

}  // namespace
}  // namespace esc::flight
