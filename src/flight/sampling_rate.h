// Chooses how often the recorder's thread wakes up while a node has traffic. A wake-up can cost 100 us of CPU
// time on a virtual machine, so a fixed interval would be either too expensive there or too coarse elsewhere.
#pragma once

#include <algorithm>
#include <utility>

#include "esc/base/units.h"

namespace esc::flight {

class SamplingRate {
 public:
  [[nodiscard]] Nanos interval() const { return interval_; }
  // The arguments are the total CPU times of the recorder's thread and of the process.
  void adapt(Nanos thread, Nanos process) {
    const auto own = static_cast<double>(thread - std::exchange(thread_, thread));
    const auto all = static_cast<double>(std::max<Nanos>(process - std::exchange(process_, process), 1));
    const double wanted = static_cast<double>(interval_) * std::min(own / all, 1.0) / kCpuShare;
    interval_ = std::clamp(static_cast<Nanos>(wanted), kIntervalMin, kIntervalMax);
  }

 private:
  static constexpr double kCpuShare = 0.004;
  static constexpr Nanos kIntervalMin = 25 * kMillisecond;
  static constexpr Nanos kIntervalMax = 100 * kMillisecond;

  Nanos interval_ = kIntervalMin;
  Nanos thread_ = 0;
  Nanos process_ = 0;
};

}  // namespace esc::flight
