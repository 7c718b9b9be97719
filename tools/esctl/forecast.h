// Estimates when a disk will be full. Each topic is assumed to grow at its recent rate until retention limits
// its size.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

namespace esc::esctl {

struct Growth {
  double bytes = 0;          // the current size
  double bytes_per_day = 0;  // the recent write rate
  double bytes_max = -1;     // the size limit that results from retention; negative if unlimited
};

// Returns the days until `free_bytes` are used up, or nullopt if that takes more than ten years.
[[nodiscard]] std::optional<double> days_until_full(std::span<const Growth> topics, double free_bytes);

}  // namespace esc::esctl
