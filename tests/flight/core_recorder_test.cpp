#include "esc/flight/core_recorder.h"

#include <gtest/gtest.h>

#include "timelines.h"

namespace esc::flight {
namespace {

template <class T>
std::vector<T> drain(ring::SpscRing<T>& ring) {
  std::vector<T> all;
  while (ring.consume(UINT32_MAX, [&](const T& each) { all.push_back(each); }) > 0) {
  }
  return all;
}

std::uint64_t weight_of(const std::vector<Sample>& samples) {
  std::uint64_t sum = 0;
  for (const Sample& each : samples) sum += each.weight;
  return sum;
}

TEST(CoreRecorder, keeps_the_slowest_fast_request_of_each_second) {
  CoreRecorder core;
  core.on_poll(kStart, kStart);
  for (const Nanos us : {300, 900, 500}) core.record(on_disk(us * kMicrosecond), 0);
  core.on_poll(kStart, kStart + kSecond);
  const auto samples = drain(core.samples);
  ASSERT_EQ(samples.size(), 1U);
  EXPECT_EQ(samples[0].timeline.latency(), 900 * kMicrosecond);
  EXPECT_EQ(samples[0].weight, 0U);
}

TEST(CoreRecorder, counts_every_slow_request_with_few_samples) {
  CoreRecorder core;
  for (Nanos i = 0; i < 100'000; ++i) core.record(on_disk(6 * kMillisecond + i % 777), 0);
  core.flush();
  const auto samples = drain(core.samples);
  EXPECT_EQ(weight_of(samples), 100'000U);
  EXPECT_LT(samples.size(), 200U);
}

TEST(CoreRecorder, loses_no_count_while_its_ring_is_full) {
  CoreRecorder core;
  for (Nanos second = 0; second < 1000; ++second) {
    core.on_poll(0, kStart + second * kSecond);
    core.record(on_disk(9 * kMillisecond), 0);
  }
  const std::uint64_t first = weight_of(drain(core.samples));
  core.flush();
  EXPECT_EQ(first + weight_of(drain(core.samples)), 1000U);
}

TEST(CoreRecorder, a_request_counts_once_for_each_budget_and_the_lowest_is_its_threshold) {
  CoreRecorder core;
  Timeline timeline = on_disk(3 * kMillisecond);
  for (TopicHash topic = 1; topic < 40; ++topic) timeline.add_topic({topic, 0});
  const Budget tight{256, 2 * kMillisecond};  // has the same slot as the node's budget
  timeline.add_topic(tight);
  timeline.add_topic(tight);
  core.record(timeline, 10 * kMillisecond);
  timeline.api = Api::fetch;
  core.record(timeline, 10 * kMillisecond);
  core.flush();
  const auto counts = drain(core.counts);
  ASSERT_EQ(counts.size(), 2U);
  EXPECT_EQ(counts[0].count, (BudgetCount{1, 0}));
  EXPECT_EQ(counts[1].budget, tight);
  EXPECT_EQ(counts[1].count, (BudgetCount{1, 1}));
  EXPECT_EQ(drain(core.samples).at(0).threshold, tight.limit);
}

TEST(CoreRecorder, joins_overlapping_events_and_does_not_take_sleep_for_work) {
  CoreRecorder core;
  core.on_poll(kStart, kStart);
  core.begin(Event::checkpoint);
  core.on_poll(kStart, kStart + kSecond);
  core.begin(Event::checkpoint);
  core.end(Event::checkpoint);
  EXPECT_EQ(core.running_since(Event::checkpoint), kStart);
  core.on_poll(kStart + 2 * kSecond, kStart + 3 * kSecond);
  core.end(Event::checkpoint);
  const auto intervals = drain(core.intervals);
  ASSERT_EQ(intervals.size(), 2U);
  EXPECT_EQ(intervals[0].event, Event::long_iteration);
  EXPECT_EQ(intervals[0].end - intervals[0].begin, kSecond);
  EXPECT_EQ(intervals[1].end - intervals[1].begin, 3 * kSecond);
}

TEST(CoreRecorder, reports_once_the_part_of_a_sleep_in_which_input_waited) {
  CoreRecorder core;
  core.on_poll(kStart, kStart);
  core.on_poll(kStart, kStart + kSecond);
  core.note_input_delay(0);
  EXPECT_TRUE(drain(core.intervals).empty());
  core.on_poll(kStart + kSecond, kStart + kSecond + kMillisecond);  // a signal had interrupted the last poll
  core.note_input_delay(31 * kMillisecond);
  core.note_input_delay(20 * kMillisecond);
  const auto intervals = drain(core.intervals);
  ASSERT_EQ(intervals.size(), 1U);
  EXPECT_EQ(intervals[0].event, Event::late_wake_up);
  EXPECT_EQ(intervals[0].begin, kStart + kSecond - 30 * kMillisecond);
  EXPECT_EQ(intervals[0].end, kStart + kSecond);
}

TEST(CoreRecorder, input_that_waited_for_a_long_iteration_is_no_late_wake_up) {
  CoreRecorder core;
  core.on_poll(kStart, kStart);
  core.on_poll(kStart + kSecond, kStart + kSecond);
  core.note_input_delay(30 * kMillisecond);
  const auto intervals = drain(core.intervals);
  ASSERT_EQ(intervals.size(), 1U);
  EXPECT_EQ(intervals[0].event, Event::long_iteration);
}

}  // namespace
}  // namespace esc::flight
