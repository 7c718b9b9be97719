#include "forecast.h"

#include <gtest/gtest.h>

#include <vector>

#include "esc/client/growth.h"

namespace esc::esctl {
namespace {

// The estimate for one partition whose records of one byte were written so many minutes ago, the oldest
// first.
double growth_of_ages(const std::vector<std::int64_t>& minutes) {
  using client::GrowthEstimate;
  constexpr std::int64_t kNow = 10 * GrowthEstimate::kDayMs;
  GrowthEstimate::Partition partition{.end = std::ssize(minutes)};
  for (std::size_t i = 0; i < partition.at_age.size(); ++i) {
    const auto found = std::ranges::find_if(
        minutes, [&](std::int64_t age) { return age * 60'000 <= GrowthEstimate::kAgesMs[i]; });
    if (found != minutes.end()) partition.at_age[i] = {found - minutes.begin(), kNow - (*found * 60'000)};
  }
  GrowthEstimate estimate(kNow);
  estimate.add(partition);
  return estimate.bytes_per_day(partition.end);
}

std::vector<std::int64_t> one_a_minute(std::int64_t minutes) {
  std::vector<std::int64_t> ages;
  for (std::int64_t age = minutes; age > 0; --age) ages.push_back(age);
  return ages;
}

TEST(GrowthEstimate, a_burst_counts_with_its_own_size) {
  for (const std::int64_t age : {0, 19, 21, 59, 600})
    EXPECT_DOUBLE_EQ(growth_of_ages(std::vector<std::int64_t>(1000, age)), 1000) << age;
  std::vector<std::int64_t> ages = one_a_minute(120);
  ages.insert(ages.end(), 1000, 0);
  EXPECT_DOUBLE_EQ(growth_of_ages(ages), 1440 + 1000);
}

TEST(GrowthEstimate, a_steady_rate_gives_the_same_result_from_an_hour_on) {
  for (const std::int64_t minutes : {60, 300, 1440, 5000})
    EXPECT_DOUBLE_EQ(growth_of_ages(one_a_minute(minutes)), 1440) << minutes;
}

TEST(GrowthEstimate, a_topic_without_recent_records_does_not_grow) {
  EXPECT_DOUBLE_EQ(growth_of_ages({}), 0);
  EXPECT_DOUBLE_EQ(growth_of_ages({3000, 2000}), 0);
}

TEST(Forecast, without_retention_a_disk_is_full_when_its_space_is_used_up) {
  const std::vector<Growth> topics = {{.bytes = 50, .bytes_per_day = 10}, {.bytes = 0, .bytes_per_day = 15}};
  EXPECT_NEAR(days_until_full(topics, 100).value(), 4, 0.1);
  EXPECT_NEAR(days_until_full(topics, 0).value(), 0, 0.1);
}

TEST(Forecast, retention_ends_the_growth_of_a_topic) {
  const std::vector<Growth> topics = {{.bytes = 50, .bytes_per_day = 10, .bytes_max = 70}};
  EXPECT_EQ(days_until_full(topics, 21), std::nullopt);
  EXPECT_NEAR(days_until_full(topics, 19).value(), 1.9, 0.1);
}

TEST(Forecast, a_topic_that_shrinks_gives_nothing_away) {
  const std::vector<Growth> topics = {{.bytes = 50, .bytes_per_day = 1, .bytes_max = 7},
                                      {.bytes_per_day = 1}};
  EXPECT_NEAR(days_until_full(topics, 10).value(), 10, 0.1);
  EXPECT_EQ(days_until_full({}, 10), std::nullopt);
}

}  // namespace
}  // namespace esc::esctl
