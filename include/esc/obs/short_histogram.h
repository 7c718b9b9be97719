// A coarse histogram that is small enough to send in a status response. It has eight buckets per power of
// two, so percentiles are at most 13 % above the true values.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>

#include "esc/obs/histogram.h"

namespace esc::obs {

inline constexpr std::size_t kShortSteps = Histogram::kBucketCount / 16;
using ShortHistogram = std::array<std::int64_t, kShortSteps>;  // sample count per bucket

void add_to(ShortHistogram& total, const Histogram& more);

// Returns a percentile of the samples recorded between two snapshots, or -1 if there are none. Either
// snapshot may omit trailing empty buckets.
[[nodiscard]] std::int64_t percentile_between(std::span<const std::int64_t> before,
                                              std::span<const std::int64_t> now, double percent);

}  // namespace esc::obs
