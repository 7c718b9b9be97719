// Adapts a data core's limit on disk reads in flight to the latency of the node's WAL writes (decision 0026).
//
// The limit doubles in steps while WAL writes are fast. It returns to its minimum when they slow down on any
// core, because the cores share the disk.
#pragma once

#include <algorithm>
#include <atomic>

#include "esc/io/loop.h"

namespace esc::shard {

class ReadLimit {
 public:
  static constexpr Nanos kSampleInterval = 20 * kMillisecond;
  static constexpr Nanos kStep = 200 * kMillisecond;
  static constexpr Nanos kStepsMax = 5;

  // Takes one sample and returns the factor for store::Resources::scale_read_limit(). The cores of a node
  // share `slow_at`, the time of the latest slow sample.
  std::uint32_t sample(Nanos now, io::WalWrites totals, std::atomic<Nanos>& slow_at) {
    if (totals.count > sampled_.count) {
      const std::uint64_t mean = (totals.nanos - sampled_.nanos) / (totals.count - sampled_.count);
      usual_ = std::min(usual_, mean);
      if (mean > 2 * usual_) {
        usual_ += usual_ / 16;  // A heavier write load eventually becomes the usual one.
        slow_at.store(now, std::memory_order_relaxed);
      }
      sampled_ = totals;
    }
    return 1U << std::clamp<Nanos>((now - slow_at.load(std::memory_order_relaxed)) / kStep, 0, kStepsMax);
  }

 private:
  io::WalWrites sampled_;
  std::uint64_t usual_ = UINT64_MAX;  // the latency of an undisturbed write, in nanoseconds
};

}  // namespace esc::shard
