// A bounded multi-producer, single-consumer queue for background traffic, such as server log lines and work
// for other threads. The data path uses SpscRing instead.
//
// Each slot has a sequence number that shows whether a producer or the consumer may use it next (D. Vyukov,
// "Bounded MPMC queue", 1024cores.net). A producer that is preempted between claiming and publishing a slot
// delays the later messages, but none is lost or reordered.
#pragma once

#include <atomic>
#include <bit>
#include <cstdint>
#include <memory>
#include <type_traits>

#include "esc/base/assert.h"
#include "esc/ring/spsc_ring.h"

namespace esc::ring {

template <class T>
class MpscRing {
  static_assert(std::is_trivially_copyable_v<T>, "messages are copied between threads as bytes");

 public:
  // `capacity` is the number of messages that the ring holds. It must be a power of two and at least 2.
  explicit MpscRing(std::uint32_t capacity)
      : mask_(capacity - 1), slots_(std::make_unique<Slot[]>(capacity)) {
    ESC_ASSERT(std::has_single_bit(capacity));
    ESC_ASSERT(capacity >= 2);
    ESC_ASSERT(capacity <= kCapacityMax);
    for (std::uint32_t i = 0; i < capacity; ++i) slots_[i].turn.store(i, std::memory_order_relaxed);
  }
  MpscRing(const MpscRing&) = delete;
  MpscRing& operator=(const MpscRing&) = delete;

  [[nodiscard]] std::uint32_t capacity() const { return static_cast<std::uint32_t>(mask_ + 1); }

  // Returns false if the ring is full. Any thread may call it, but not a signal handler. It is lock-free, but
  // not wait-free.
  [[nodiscard]] bool try_push(const T& message) {
    std::uint64_t tail = tail_.load(std::memory_order_relaxed);
    while (true) {
      Slot& slot = slots_[tail & mask_];
      // Acquire pairs with the release store in try_pop(), so the consumer has finished reading the slot.
      const std::uint64_t turn = slot.turn.load(std::memory_order_acquire);
      if (turn == tail) {
        // Relaxed ordering is enough to claim the slot, because the release store below publishes the
        // message.
        if (!tail_.compare_exchange_weak(tail, tail + 1, std::memory_order_relaxed)) continue;
        slot.message = message;
        // Release pairs with the acquire load in try_pop() and makes the message visible to the consumer.
        slot.turn.store(tail + 1, std::memory_order_release);
        return true;
      }
      if (turn < tail) return false;  // the slot still holds an unread message, so the ring is full
      tail = tail_.load(std::memory_order_relaxed);
    }
  }

  // Returns false if the ring is empty. Only the consumer may call it.
  [[nodiscard]] bool try_pop(T& message) {
    Slot& slot = slots_[head_ & mask_];
    // Acquire pairs with the release store in try_push(), so the message is completely written.
    if (slot.turn.load(std::memory_order_acquire) != head_ + 1) return false;
    message = slot.message;
    // Release pairs with the acquire load in the try_push() call that next uses this slot.
    slot.turn.store(head_ + mask_ + 1, std::memory_order_release);
    ++head_;
    return true;
  }

 private:
  struct Slot {
    std::atomic<std::uint64_t> turn{0};
    T message;
  };

  const std::uint64_t mask_;
  const std::unique_ptr<Slot[]> slots_;
  alignas(kCacheLineBytes) std::atomic<std::uint64_t> tail_{0};
  alignas(kCacheLineBytes) std::uint64_t head_ = 0;
};

}  // namespace esc::ring
