#include "esc/async/semaphore.h"

#include <algorithm>
#include <chrono>

namespace esc::async {

Semaphore::Place::Place(Semaphore& turns) : turns_(turns), alarm_(turns.context_) {
  turns_.places_.push_back(this);
}

Semaphore::Place::~Place() {
  std::erase(turns_.places_, this);
  if (turns_.places_.size() >= turns_.at_once_) turns_.places_[turns_.at_once_ - 1]->alarm_.ring();
}

bool Semaphore::Place::has_come() const {
  const auto own = std::ranges::find(turns_.places_, this);
  return static_cast<std::size_t>(own - turns_.places_.begin()) < turns_.at_once_;
}

Task<bool> Semaphore::Place::comes(Nanos within) {
  const auto until = std::chrono::steady_clock::now() + std::chrono::nanoseconds(within);
  while (!has_come()) {
    const std::chrono::nanoseconds left = until - std::chrono::steady_clock::now();
    if (left.count() <= 0) co_return false;
    co_await alarm_.wait(left.count());
  }
  co_return true;
}

}  // namespace esc::async
