// Coordinates a consumer core that is about to sleep with the cores that send to it. No wake-up is lost, and
// a running core is not woken (a wake-up costs the sender about 12 us).
//
// The consumer sets a flag, executes a fence, and rechecks its queues before it sleeps. A sender pushes,
// executes a fence, and checks the flag. As in Dekker's algorithm, the sequentially consistent fences
// guarantee that at least one side sees the other's store.
#pragma once

#include <atomic>

#include "esc/ring/spsc_ring.h"

namespace esc::ring {

// Orders earlier stores before later loads, as Dekker's algorithm requires. Acquire and release ordering do
// not guarantee this.
inline void full_fence() {
#if defined(__SANITIZE_THREAD__) && !defined(__clang__)
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wtsan"  // the sanitizer does not model fences; it need not: data moves
                                         // under the rings' acquire and release
  std::atomic_thread_fence(std::memory_order_seq_cst);
#pragma GCC diagnostic pop
#else
  std::atomic_thread_fence(std::memory_order_seq_cst);
#endif
}

class alignas(kCacheLineBytes) SleepGate {
 public:
  // Marks the consumer as sleeping. It must then recheck every queue before it sleeps, and call awake()
  // afterward whether or not it slept.
  void announce() {
    // The store can be relaxed, because the fence orders it before the consumer rechecks its queues. The
    // fence pairs with the one in claim_wake().
    sleeping_.store(true, std::memory_order_relaxed);
    full_fence();
  }
  // Marks the consumer as running.
  void awake() { sleeping_.store(false, std::memory_order_relaxed); }

  // Returns true if the sender, which has just pushed, must wake the consumer. Only one sender gets true.
  [[nodiscard]] bool claim_wake() {
    full_fence();  // pairs with the one in announce()
    // Relaxed ordering is enough, because a wake-up carries no data. While the consumer is running, the load
    // avoids the exchange, which would take exclusive ownership of the cache line.
    return sleeping_.load(std::memory_order_relaxed) && sleeping_.exchange(false, std::memory_order_relaxed);
  }

 private:
  std::atomic<bool> sleeping_{false};
};

}  // namespace esc::ring
