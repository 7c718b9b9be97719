// A bounded single-producer, single-consumer queue of trivially copyable messages.
//
// It is a power-of-two array, allocated by the constructor, with wrapping 32-bit positions. Each side caches
// the other's position and reloads it only when the ring appears full or empty. In steady state, a message
// therefore costs one shared store and the transfer of its own cache line.
#pragma once

#include <atomic>
#include <bit>
#include <cstdint>
#include <memory>
#include <type_traits>

#include "esc/base/assert.h"

namespace esc::ring {

// Two 64-byte lines, because adjacent-line prefetching causes false sharing within a pair.
inline constexpr std::size_t kCacheLineBytes = 128;
inline constexpr std::uint32_t kCapacityMax = 1u << 24;

template <class T>
class SpscRing {
  static_assert(std::is_trivially_copyable_v<T>, "messages are copied between threads as bytes");

 public:
  // `capacity` messages, a power of two.
  explicit SpscRing(std::uint32_t capacity)
      : mask_(capacity - 1), slots_(std::make_unique_for_overwrite<T[]>(capacity)) {
    ESC_ASSERT(std::has_single_bit(capacity));
    ESC_ASSERT(capacity <= kCapacityMax);
  }
  SpscRing(const SpscRing&) = delete;
  SpscRing& operator=(const SpscRing&) = delete;

  [[nodiscard]] std::uint32_t capacity() const { return mask_ + 1; }

  // Returns false if the ring is full. Producer only.
  [[nodiscard]] bool try_push(const T& message) {
    const std::uint32_t tail = producer_.tail.load(std::memory_order_relaxed);  // only we store it
    if (tail - producer_.head_seen > mask_) {
      // Acquire pairs with the consumer's release store of head: its reads of the slot are over.
      producer_.head_seen = consumer_.head.load(std::memory_order_acquire);
      if (tail - producer_.head_seen > mask_) return false;
    }
    slots_[tail & mask_] = message;
    // Release pairs with the acquire loads of tail in consume() and empty(): the slot is written.
    producer_.tail.store(tail + 1, std::memory_order_release);
    return true;
  }

  // Returns a lower bound on the number of messages that can be pushed now. Producer only.
  [[nodiscard]] std::uint32_t free_slots() {
    // Acquire pairs with the consumer's release store of head, as in try_push.
    producer_.head_seen = consumer_.head.load(std::memory_order_acquire);
    return capacity() - (producer_.tail.load(std::memory_order_relaxed) - producer_.head_seen);
  }

  // Consumer only. Calls f(const T&) for at most `budget` messages, in order; returns how many.
  // f gets a copy, so it may push into any ring; slots are handed back once, at the end.
  template <class F>
  std::uint32_t consume(std::uint32_t budget, F&& f) {
    const std::uint32_t head = consumer_.head.load(std::memory_order_relaxed);  // only we store it
    if (consumer_.tail_seen == head) {
      // Acquire pairs with the producer's release store of tail: the slots up to it are written.
      consumer_.tail_seen = producer_.tail.load(std::memory_order_acquire);
    }
    const std::uint32_t ready = consumer_.tail_seen - head;
    const std::uint32_t count = ready < budget ? ready : budget;
    for (std::uint32_t i = 0; i < count; ++i) {
      const T message = slots_[(head + i) & mask_];
      f(message);
    }
    // Release pairs with the producer's acquire load of head: we no longer read these slots.
    if (count > 0) consumer_.head.store(head + count, std::memory_order_release);
    return count;
  }

  // Returns false if the ring is empty. Consumer only.
  [[nodiscard]] bool try_pop(T& message) {
    return consume(1, [&](const T& popped) { message = popped; }) == 1;
  }

  // Returns whether the ring is currently empty. Consumer only.
  [[nodiscard]] bool empty() const {
    // Acquire pairs with the producer's release store of tail.
    return producer_.tail.load(std::memory_order_acquire) == consumer_.head.load(std::memory_order_relaxed);
  }

 private:
  // The fields that the producer writes, on separate cache lines.
  struct alignas(kCacheLineBytes) Producer {
    std::atomic<std::uint32_t> tail{0};  // next position to write
    std::uint32_t head_seen = 0;         // a past value of head: never ahead of the real one
  };
  // The fields that the consumer writes, on separate cache lines.
  struct alignas(kCacheLineBytes) Consumer {
    std::atomic<std::uint32_t> head{0};  // next position to read
    std::uint32_t tail_seen = 0;         // a past value of tail
  };

  const std::uint32_t mask_;
  const std::unique_ptr<T[]> slots_;
  Producer producer_;
  Consumer consumer_;
};

}  // namespace esc::ring
