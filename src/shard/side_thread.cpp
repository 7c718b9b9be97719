#include "esc/shard/side_thread.h"

#include <utility>

namespace esc::shard {

SideThread::SideThread(std::uint32_t cores, std::function<void()> prepare)
    : returned_(cores), thread_([this, prepare = std::move(prepare)] {
        prepare();
        run();
      }) {}

SideThread::~SideThread() {
  {
    const std::lock_guard lock(mutex_);
    ends_ = true;
  }
  wake_.notify_one();
  thread_.join();
}

void SideThread::give(CoreId core, io::Loop& loop, broker::SideCall& call) {
  {
    const std::lock_guard lock(mutex_);
    given_.push_back({core, &loop, &call});
  }
  wake_.notify_one();
}

std::vector<broker::SideCall*> SideThread::take(CoreId core) {
  Returned& here = returned_[core.value()];
  if (!here.any.load(std::memory_order_relaxed)) return {};  // the mutex synchronizes `calls`
  const std::lock_guard lock(mutex_);
  here.any.store(false, std::memory_order_relaxed);
  return std::exchange(here.calls, {});
}

void SideThread::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    wake_.wait(lock, [this] { return ends_ || !given_.empty(); });
    if (given_.empty()) return;
    const Given next = given_.front();
    given_.pop_front();
    lock.unlock();
    next.call->run(*next.call);
    lock.lock();
    Returned& home = returned_[next.core.value()];
    home.calls.push_back(next.call);
    home.any.store(true, std::memory_order_relaxed);
    next.loop->wake();
  }
}

}  // namespace esc::shard
