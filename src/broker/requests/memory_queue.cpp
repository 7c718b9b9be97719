#include "esc/broker/memory_queue.h"

#include <algorithm>
#include <bit>
#include <utility>

namespace esc::broker {
namespace {

constexpr std::size_t kShortBlock = 32 * kKiB;
// One sixteenth of the pool is reserved for allocations that never wait, and another for small blocks.
constexpr std::size_t kPartForOthers = 16;
constexpr std::size_t kPartForLate = 4;
constexpr std::uint32_t kServedPerIteration = 16;

}  // namespace

ByteSpan MemoryQueue::allocate(MemoryWaiter& waiter, std::size_t bytes) {
  const std::size_t block = std::bit_ceil(bytes);
  if (block > kShortBlock && !newer_.empty() && serving_ != &waiter) return {};
  if (!has_room(waiter, block)) return {};
  // The pool may be fragmented. borrow() then falls back to the heap, so the next waiter is still served.
  const bool beside = block > pool_.capacity() / 2;
  const ByteSpan memory = beside ? pool_.allocate_batch(bytes) : pool_.borrow(bytes);
  waiter.keeps_position = false;
  if (waiter.is_late()) {
    waiter.behind = false;
    waiter.late_bytes += memory.size();
    late_bytes_ += memory.size();
  }
  return memory;
}

bool MemoryQueue::has_room(const MemoryWaiter& waiter, std::size_t block) const {
  const std::size_t capacity = pool_.capacity();
  if (block > capacity / 2) return !waiter.is_late() || late_bytes_ == 0;  // allocated outside the pool
  const std::size_t kept = capacity / kPartForOthers * (block > kShortBlock ? 2 : 1);
  const std::size_t used = pool_.used() + block;
  const bool has_share =
      late_bytes_ == 0 || late_bytes_ + block <= capacity / kPartForLate || used <= capacity / 2;
  return used <= capacity - kept && (!waiter.is_late() || has_share);
}

void MemoryQueue::join(MemoryWaiter& waiter, Nanos now) {
  if (waiter.linked()) return;
  IntrusiveList<MemoryWaiter>& waiters = waiter.is_late() ? older_ : newer_;
  if (std::exchange(waiter.keeps_position, false) || serving_ == &waiter) return waiters.push_front(waiter);
  waiter.since = now;
  waiters.push_back(waiter);
}

std::uint32_t MemoryQueue::serve(Nanos now) {
  while (!newer_.empty() && now - newer_.front().since >= time_limit_) {
    MemoryWaiter& waiter = newer_.pop_front();
    waiter.behind = true;
    older_.push_front(waiter);  // the newest waiter's client is the least likely to have given up
  }
  return serve(older_) + serve(newer_);
}

std::uint32_t MemoryQueue::serve(IntrusiveList<MemoryWaiter>& waiters) {
  std::uint32_t served = 0;
  for (; served < kServedPerIteration && !waiters.empty(); ++served) {
    MemoryWaiter& waiter = waiters.pop_front();
    serving_ = &waiter;
    waiter.retry(waiter);
    serving_ = nullptr;
    if (waiter.linked()) break;  // no memory yet
    waiter.behind = false;       // the retry may not have allocated anything
  }
  return served;
}

}  // namespace esc::broker
