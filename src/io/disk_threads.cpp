#include "disk_threads.h"

#include <sys/eventfd.h>
#include <unistd.h>

#include <utility>

#include "disk_calls.h"
#include "threads.h"

namespace esc::io {

DiskThreads::DiskThreads(const LoopOptions& options) : options_(options) {
  for (std::size_t index = 0; index < workers_.size(); ++index) {
    workers_[index].pool = this;
    workers_[index].threads.reserve(kThreadsMax[index]);
    workers_[index].queue.reserve(options.disk_ops_max);
  }
  finished_.reserve(options.disk_ops_max);
}

DiskThreads::~DiskThreads() {
  {
    const std::scoped_lock lock(mutex_);
    stopping_ = true;
  }
  for (Workers& workers : workers_) {
    workers.has_work.notify_all();
    for (const pthread_t thread : workers.threads) ::pthread_join(thread, nullptr);
  }
}

bool DiskThreads::open() {
  signal_ = Descriptor(::eventfd(0, EFD_CLOEXEC));
  return signal_.valid();
}

void DiskThreads::run(const io_uring_sqe& request, Work work) {
  Workers& workers = workers_[std::to_underlying(work)];
  std::unique_lock lock(mutex_);
  workers.queue.push_back(request);
  const bool all_busy = ++workers.unfinished > workers.threads.size();
  lock.unlock();
  workers.has_work.notify_one();
  if (all_busy && workers.threads.size() < kThreadsMax[std::to_underlying(work)]) {
    if (const auto thread = start_thread(serve, &workers, options_.worker_cpus, ThreadEnd::joined))
      workers.threads.push_back(*thread);
  }
  if (!workers.threads.empty()) return;
  // The process has reached its limit on threads. Blocking the loop is slow, but the node keeps working.
  lock.lock();
  run_next(workers, lock);
}

void DiskThreads::collect(std::vector<Completion>& completions) {
  const std::scoped_lock lock(mutex_);
  completions.insert(completions.end(), finished_.begin(), finished_.end());
  finished_.clear();
}

void* DiskThreads::serve(void* address) {
  Workers& workers = *static_cast<Workers*>(address);
  DiskThreads& pool = *workers.pool;
  (void)::pthread_setname_np(::pthread_self(), "esc-disk");
  std::unique_lock lock(pool.mutex_);
  for (;;) {
    workers.has_work.wait(lock, [&] { return pool.stopping_ || !workers.queue.empty(); });
    if (workers.queue.empty()) return nullptr;
    pool.run_next(workers, lock);
  }
}

void DiskThreads::run_next(Workers& workers, std::unique_lock<std::mutex>& lock) {
  const io_uring_sqe request = workers.queue.front();
  workers.queue.erase(workers.queue.begin());  // disk_ops_max keeps the queue short
  lock.unlock();
  const std::int32_t result = run_disk_request(request);
  lock.lock();
  --workers.unfinished;
  finished_.push_back({.tag = request.user_data, .result = result});
  if (finished_.size() > 1) return;  // the first completion has signaled the loop
  lock.unlock();
  const std::uint64_t one = 1;
  [[maybe_unused]] const ssize_t written = ::write(signal_.get(), &one, sizeof one);
  lock.lock();
}

}  // namespace esc::io
