// Estimates how many bytes a topic receives in a day, from the offsets that ListOffsets returns for four
// timestamps. The console and `esctl cluster disk` both use it.
//
// The estimate starts with the records of the last 24 hours. If the topic's records span less than a day, the
// missing time is extrapolated. The extrapolation divides the last hour into three periods of 20 minutes and
// uses the lowest of their rates. A short burst is therefore counted but not extrapolated. A steady rate is
// extrapolated once it has lasted for an hour.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>

namespace esc::client {

class GrowthEstimate {
 public:
  static constexpr std::int64_t kDayMs = 86'400'000;
  static constexpr std::int64_t kPeriodMs = 1'200'000;
  // For each of these ages, the caller sends ListOffsets for the time `now - age` and stores the result in
  // Partition::at_age.
  static constexpr std::array<std::int64_t, 4> kAgesMs = {kPeriodMs, 2 * kPeriodMs, 3 * kPeriodMs, kDayMs};

  struct Found {
    std::int64_t offset = -1;  // -1 if no record is that recent
    std::int64_t time_ms = -1;
  };
  struct Partition {
    std::int64_t first = 0;
    std::int64_t end = 0;
    std::array<Found, kAgesMs.size()> at_age{};
  };

  explicit GrowthEstimate(std::int64_t now_ms) : now_ms_(now_ms) {}

  void add(const Partition& partition) {
    records_ += partition.end - partition.first;
    for (std::size_t i = 0; i < kAgesMs.size(); ++i) {
      const std::int64_t offset = partition.at_age[i].offset;
      if (offset >= 0) newer_[i] += std::max<std::int64_t>(partition.end - offset, 0);
    }
    const Found& day_ago = partition.at_age.back();
    const bool has_older = (day_ago.offset < 0 ? partition.end : day_ago.offset) > partition.first;
    if (has_older) covered_ms_ = kDayMs;
    if (day_ago.offset >= 0 && day_ago.time_ms >= 0)
      covered_ms_ = std::max(covered_ms_, std::min(now_ms_ - day_ago.time_ms, kDayMs));
  }

  // Returns the estimate. `bytes` is the current size of the partitions that were added.
  [[nodiscard]] double bytes_per_day(std::int64_t bytes) const {
    if (records_ <= 0) return 0;
    const std::int64_t steady =
        std::max<std::int64_t>(std::min({newer_[0], newer_[1] - newer_[0], newer_[2] - newer_[1]}), 0);
    const double periods_left = static_cast<double>(kDayMs - covered_ms_) / static_cast<double>(kPeriodMs);
    const double records = static_cast<double>(newer_.back()) + static_cast<double>(steady) * periods_left;
    return records * static_cast<double>(bytes) / static_cast<double>(records_);
  }

 private:
  std::int64_t now_ms_;
  std::int64_t records_ = 0;
  // For each age in kAgesMs, the number of records that are younger than that age.
  std::array<std::int64_t, kAgesMs.size()> newer_{};
  std::int64_t covered_ms_ = 0;  // the part of the last day that the records cover
};

}  // namespace esc::client
