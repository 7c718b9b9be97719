// The thread pool that runs the disk requests of EpollQueue.
//
// WAL writes, reads and other requests have separate threads, so that slow syncs of segments delay neither a
// commit nor a consumer. A thread starts when a request finds no idle thread, and runs until the pool ends.
//
// Threading: only the loop's thread may call it.
#pragma once

#include <pthread.h>

#include <array>
#include <condition_variable>
#include <cstdint>
#include <mutex>
#include <vector>

#include "esc/base/result.h"
#include "esc/io/descriptor.h"
#include "esc/io/kernel_loop.h"
#include "request_queue.h"

namespace esc::io {

class DiskThreads {
 public:
  enum class Work : std::uint8_t { wal_write, read, other };
  static constexpr std::array<std::uint32_t, 3> kThreadsMax{16, 4, 8};  // for each kind of Work

  explicit DiskThreads(const LoopOptions& options);
  DiskThreads(const DiskThreads&) = delete;
  DiskThreads& operator=(const DiskThreads&) = delete;
  ~DiskThreads();
  // Returns false and sets errno if the eventfd cannot be created.
  [[nodiscard]] bool open();

  void run(const io_uring_sqe& request, Work work);
  // An eventfd that is written when collect() has new completions. It is never read, so the caller must watch
  // it with EPOLLET.
  [[nodiscard]] int signal() const { return signal_.get(); }
  // Appends the completions of the finished requests.
  void collect(std::vector<Completion>& completions);

 private:
  struct Workers {
    DiskThreads* pool = nullptr;
    std::vector<pthread_t> threads;
    std::condition_variable has_work;
    std::vector<io_uring_sqe> queue;  // oldest first
    std::uint32_t unfinished = 0;     // queued or running
  };

  static void* serve(void* workers);
  // Runs the oldest request of these workers. The lock is released during the system calls.
  void run_next(Workers& workers, std::unique_lock<std::mutex>& lock);

  const LoopOptions& options_;
  Descriptor signal_;
  std::mutex mutex_;  // guards the members below, except Workers::threads
  std::array<Workers, kThreadsMax.size()> workers_;
  std::vector<Completion> finished_;
  bool stopping_ = false;
};

}  // namespace esc::io
