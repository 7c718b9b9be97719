#include "esc/async_client/link_pool.h"

#include <algorithm>
#include <utility>

namespace esc::async_client {

std::unique_ptr<KafkaLink> LinkPool::take(const Caller& caller, const std::string& broker) {
  for (auto idle = idle_.begin(); idle != idle_.end();) {
    if (idle->caller != caller || idle->link->address() != broker) {
      ++idle;
      continue;
    }
    std::unique_ptr<KafkaLink> link = std::move(idle->link);
    idle = idle_.erase(idle);
    if (link->usable()) return link;
  }
  return nullptr;
}

bool LinkPool::is_exhausted(const Caller& caller) const {
  const auto found = lent_.find(caller.user);
  return found != lent_.end() && found->second >= kLentMax;
}

void LinkPool::give_back(const Caller& caller, std::unique_ptr<KafkaLink> link) {
  std::size_t& lent = lent_[caller.user];
  if (--lent == 0) lent_.erase(caller.user);
  if (link == nullptr) return;
  const auto alike = std::ranges::count_if(idle_, [&](const Idle& idle) {
    return idle.caller == caller && idle.link->address() == link->address();
  });
  if (!link->usable() || std::cmp_greater_equal(alike, kIdlePerCallerMax)) return;
  idle_.push_front({caller, std::move(link), std::chrono::steady_clock::now()});
  if (idle_.size() > kIdleMax) idle_.pop_back();
}

void LinkPool::close_idle_since(std::chrono::steady_clock::time_point time) {
  while (!idle_.empty() && idle_.back().since < time) idle_.pop_back();
}

}  // namespace esc::async_client
