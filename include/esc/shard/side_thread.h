// A worker thread for calls that are too slow for a data core's event loop. Any core can submit a call and
// collect it after it has run.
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

class SideThread {
 public:
  // Starts the thread, which runs `prepare` first.
  SideThread(std::uint32_t cores, std::function<void()> prepare);
  ~SideThread();
  SideThread(const SideThread&) = delete;
  SideThread& operator=(const SideThread&) = delete;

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
  struct Returned {
    std::atomic<bool> any = false;  // true if `calls` is not empty; polled without the lock
    std::vector<broker::SideCall*> calls;
  };
  void run();

  std::mutex mutex_;
  std::condition_variable wake_;
  std::deque<Given> given_;
  std::vector<Returned> returned_;  // indexed by core
  bool ends_ = false;
  std::thread thread_;
};

}  // namespace esc::shard
