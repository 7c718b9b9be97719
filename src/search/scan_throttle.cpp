#include "esc/search/scan_throttle.h"

#include <algorithm>
#include <chrono>

namespace esc::search {

namespace {

constexpr Nanos kThrottleCheckInterval = 50 * kMillisecond;
constexpr Nanos kRestMax = 500 * kMillisecond;  // caps the pause after a read that an election delayed

}  // namespace

// The local WAL shows the activity of the producers that write to the replicas of this node.
bool ScanThrottle::producers_are_active() {
  if (metrics_ == nullptr) return false;
  const Nanos now = std::chrono::steady_clock::now().time_since_epoch() / std::chrono::nanoseconds(1);
  if (now < looked_at_ + kThrottleCheckInterval) return produces_;
  writes_->reset();
  metrics_->add_histogram("esc_log_write_seconds", *writes_);
  produces_ = writes_->count() != written_;
  written_ = writes_->count();
  looked_at_ = now;
  return produces_;
}

Nanos ScanThrottle::Reader::rest_after(Nanos work, std::size_t side_by_side) {
  if (!scan_throttle_.producers_are_active()) return 0;
  return std::min(work * static_cast<Nanos>(2 * scan_throttle_.readers_ * side_by_side - 1), kRestMax);
}

}  // namespace esc::search
