// Worker threads for calls that are too slow for a data core's event loop. Any core can submit a call and
// collect it after it has run. Calls start in the order of submission, but they run concurrently and may
// complete in any order.
//
// Threading: the cores call give() and take(). Memory: the submitter owns each call, and the queues grow with
// the number of pending calls.
#pragma once

#include <atomic>
#include <condition_variable>
#include <deque>
#include <functional>
#include <mutex>
#include <thread>
#include <vector>

#include "esc/broker/call.h"
#include "esc/io/loop.h"

namespace esc::shard {

class SideThreadPool {
 public:
  // Starts `threads` threads, each of which runs `prepare` first.
  SideThreadPool(std::uint32_t cores, std::uint32_t threads, const std::function<void()>& prepare);
  // Waits until all queued calls have run.
  ~SideThreadPool();
  SideThreadPool(const SideThreadPool&) = delete;
  SideThreadPool& operator=(const SideThreadPool&) = delete;

  // Queues a call. `loop` is the submitting core's loop, which is woken when the call has run.
  void give(CoreId core, io::Loop& loop, broker::SideCall& call);
  // Returns this core's calls that have completed since the last take().
  [[nodiscard]] std::vector<broker::SideCall*> take(CoreId core);

 private:
  struct Given {
    CoreId core;
    io::Loop* loop = nullptr;
    broker::SideCall* call = nullptr;
  };
  // Each core has its own cache line and mutex, so that a completion does not delay the other cores.
  struct alignas(64) Returned {
    std::mutex mutex;
    std::atomic<bool> any = false;  // true if `calls` is not empty; polled without the lock
    std::vector<broker::SideCall*> calls;
  };
  void run();
  void complete(const Given& given);

  std::mutex mutex_;  // guards given_ and ends_
  std::condition_variable wake_;
  std::deque<Given> given_;
  std::vector<Returned> returned_;  // indexed by core
  bool ends_ = false;
  std::vector<std::thread> threads_;
};

}  // namespace esc::shard
