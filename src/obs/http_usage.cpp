#include "esc/obs/http_usage.h"

#include <utility>

namespace esc::obs {

void HttpUsage::measure(Limit limit, std::uint64_t used, std::uint64_t maximum, std::string largest) {
  const std::lock_guard lock(mutex_);
  Use& use = uses_[std::to_underlying(limit)];
  use.used = used;
  use.maximum = maximum;
  use.largest = std::move(largest);
}

void HttpUsage::reject(Limit limit, std::string subject) {
  const std::lock_guard lock(mutex_);
  Use& use = uses_[std::to_underlying(limit)];
  ++use.rejections;
  use.rejected = std::move(subject);
}

std::optional<HttpUsage::Uses> HttpUsage::take() {
  const std::unique_lock lock(mutex_, std::try_to_lock);
  if (!lock) return std::nullopt;
  Uses taken = uses_;
  for (Use& use : uses_) use.rejections = 0;
  return taken;
}

}  // namespace esc::obs
