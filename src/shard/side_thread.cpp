#include "esc/shard/side_thread.h"

#include <utility>

#include "esc/base/assert.h"

namespace esc::shard {

SideThreadPool::SideThreadPool(std::uint32_t cores, std::uint32_t threads,
                               const std::function<void()>& prepare)
    : returned_(cores) {
  ESC_ASSERT(threads > 0);
  threads_.reserve(threads);
  for (std::uint32_t i = 0; i < threads; ++i) {
    threads_.emplace_back([this, prepare] {
      prepare();
      run();
    });
  }
}

SideThreadPool::~SideThreadPool() {
  {
    const std::lock_guard lock(mutex_);
    ends_ = true;
  }
  wake_.notify_all();
  for (std::thread& thread : threads_) thread.join();
}

void SideThreadPool::give(CoreId core, io::Loop& loop, broker::SideCall& call) {
  {
    const std::lock_guard lock(mutex_);
    given_.push_back({core, &loop, &call});
  }
  wake_.notify_one();
}

std::vector<broker::SideCall*> SideThreadPool::take(CoreId core) {
  Returned& here = returned_[core.value()];
  if (!here.any.load(std::memory_order_relaxed)) return {};  // the mutex synchronizes `calls`
  const std::lock_guard lock(here.mutex);
  here.any.store(false, std::memory_order_relaxed);
  return std::exchange(here.calls, {});
}

void SideThreadPool::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    wake_.wait(lock, [this] { return ends_ || !given_.empty(); });
    if (given_.empty()) return;
    const Given next = given_.front();
    given_.pop_front();
    lock.unlock();
    next.call->run(*next.call);
    complete(next);
    lock.lock();
  }
}

void SideThreadPool::complete(const Given& given) {
  Returned& home = returned_[given.core.value()];
  const std::lock_guard lock(home.mutex);
  home.calls.push_back(given.call);
  home.any.store(true, std::memory_order_relaxed);
  given.loop->wake();  // under the lock, because the core may destroy its loop after take()
}

}  // namespace esc::shard
