#include "esc/search/courtesy.h"

#include <algorithm>
#include <chrono>

namespace esc::search {

namespace {

constexpr Nanos kCourtesyLook = 50 * kMillisecond;
constexpr Nanos kRestMax = 500 * kMillisecond;  // also after a read that has waited for an election

}  // namespace

// Every node writes what is produced anywhere into its log.
bool Courtesy::somebody_produces() {
  if (metrics_ == nullptr) return false;
  const Nanos now = std::chrono::steady_clock::now().time_since_epoch() / std::chrono::nanoseconds(1);
  if (now < looked_at_ + kCourtesyLook) return produces_;
  writes_->reset();
  metrics_->add_histogram("esc_log_write_seconds", *writes_);
  produces_ = writes_->count() != written_;
  written_ = writes_->count();
  looked_at_ = now;
  return produces_;
}

Nanos Courtesy::Reader::rest_after(Nanos work, std::size_t side_by_side) {
  if (!courtesy_.somebody_produces()) return 0;
  return std::min(work * static_cast<Nanos>(2 * courtesy_.readers_ * side_by_side - 1), kRestMax);
}

}  // namespace esc::search
