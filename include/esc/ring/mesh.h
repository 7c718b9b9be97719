// Message passing between cores. The mesh has one bounded SPSC ring for each ordered pair of cores, including
// from a core to itself, and wakes a receiver only if it is asleep. An event loop uses it as follows:
//
//   iteration:  mesh.drain(me, budget, f);  ...try_send(me, other, message)...;  mesh.flush(me);
//   sleep:      if (mesh.prepare_sleep(me)) { wait for I/O; mesh.end_sleep(me); }
//
// Message is a small, trivially copyable struct. Large data is passed by pointer, and the receiver returns
// the buffer in another message. The constructor allocates all memory, cores^2 * capacity * sizeof(Message)
// bytes. Each method takes the calling core's id and must run on that core's thread.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "esc/base/assert.h"
#include "esc/base/ids.h"
#include "esc/ring/sleep_gate.h"
#include "esc/ring/spsc_ring.h"
#include "esc/ring/waker.h"

namespace esc::ring {

inline constexpr std::uint32_t kMeshCoresMax = 256;

template <class Message>
class Mesh {
 public:
  // `capacity` is the number of messages per ring and must be a power of two. `waker` must outlive the mesh.
  Mesh(std::uint32_t cores, std::uint32_t capacity, Waker& waker) : cores_(cores), waker_(waker) {
    ESC_ASSERT(cores >= 1);
    ESC_ASSERT(cores <= kMeshCoresMax);
    rings_.reserve(std::size_t{cores} * cores);
    for (std::uint32_t i = 0; i < cores * cores; ++i) {
      rings_.push_back(std::make_unique<SpscRing<Message>>(capacity));
    }
    gates_ = std::make_unique<SleepGate[]>(cores);
    own_ = std::make_unique<Own[]>(cores);
    for (std::uint32_t i = 0; i < cores; ++i) own_[i].fed.assign(cores, 0);
  }

  [[nodiscard]] std::uint32_t cores() const { return cores_; }

  // Queues a message. Returns false if the ring is full, in which case the caller retries in a later
  // iteration. The next flush(from) wakes the target if it is asleep.
  [[nodiscard]] bool try_send(CoreId from, CoreId to, const Message& message) {
    Own& own = own_[checked(from)];
    if (!ring(from, to).try_push(message)) {
      ++own.full;
      return false;
    }
    own.fed[to.value()] = 1;
    own.any_fed = true;
    return true;
  }

  // Returns a lower bound on the number of messages that `from` can send to `to` now.
  [[nodiscard]] std::uint32_t free_slots(CoreId from, CoreId to) { return ring(from, to).free_slots(); }

  // Wakes each sleeping core that `from` has sent to since the last flush. Call it at the end of each event
  // loop iteration and before sleeping.
  void flush(CoreId from) {
    Own& own = own_[checked(from)];
    if (!own.any_fed) return;
    own.any_fed = false;
    for (std::uint32_t to = 0; to < cores_; ++to) {
      if (own.fed[to] == 0) continue;
      own.fed[to] = 0;
      if (to == from.value() || !gates_[to].claim_wake()) continue;
      ++own.wakes;
      waker_.wake(from, CoreId(to));
    }
  }

  // Calls f(CoreId from, const Message&) for at most `budget` messages and returns their number. Messages
  // from one sender arrive in order. Each call starts with a different sender, so a busy one cannot starve
  // the others.
  template <class F>
  std::uint32_t drain(CoreId core, std::uint32_t budget, F&& f) {
    Own& own = own_[checked(core)];
    std::uint32_t from = own.drain_first;
    own.drain_first = from + 1 == cores_ ? 0 : from + 1;
    std::uint32_t left = budget;
    for (std::uint32_t i = 0; i < cores_ && left > 0; ++i) {
      left -=
          ring(CoreId(from), core).consume(left, [&](const Message& message) { f(CoreId(from), message); });
      from = from + 1 == cores_ ? 0 : from + 1;
    }
    return budget - left;
  }

  // Returns false if messages are waiting. Otherwise, the core may sleep until a message wakes it, and must
  // then call end_sleep().
  [[nodiscard]] bool prepare_sleep(CoreId core) {
    SleepGate& gate = gates_[checked(core)];
    gate.announce();
    for (std::uint32_t from = 0; from < cores_; ++from) {
      if (ring(CoreId(from), core).empty()) continue;
      gate.awake();
      return false;
    }
    return true;
  }
  void end_sleep(CoreId core) { gates_[checked(core)].awake(); }

  // These return how many wake-ups `core` has sent, and how many of its try_send() calls found a full ring.
  // Call them on that core's thread.
  [[nodiscard]] std::uint64_t wakes_sent(CoreId core) const { return own_[checked(core)].wakes; }
  [[nodiscard]] std::uint64_t sends_rejected(CoreId core) const { return own_[checked(core)].full; }

 private:
  // State that only one core touches.
  struct alignas(kCacheLineBytes) Own {
    // Element i is 1 if this core has sent a message to core i since the last flush().
    std::vector<std::uint8_t> fed;
    bool any_fed = false;
    std::uint32_t drain_first = 0;
    std::uint64_t wakes = 0;
    std::uint64_t full = 0;
  };

  [[nodiscard]] std::uint32_t checked(CoreId core) const {
    ESC_ASSERT(core.value() < cores_);
    return core.value();
  }
  [[nodiscard]] SpscRing<Message>& ring(CoreId from, CoreId to) {
    return *rings_[std::size_t{checked(from)} * cores_ + checked(to)];
  }

  const std::uint32_t cores_;
  Waker& waker_;
  std::vector<std::unique_ptr<SpscRing<Message>>> rings_;  // [from][to]
  std::unique_ptr<SleepGate[]> gates_;                     // [core]
  std::unique_ptr<Own[]> own_;                             // [core]
};

}  // namespace esc::ring
