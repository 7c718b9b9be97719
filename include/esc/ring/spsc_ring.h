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

// The alignment that separates the data of different threads. It spans two 64-byte cache lines, because CPUs
// prefetch lines in pairs, which can cause false sharing between adjacent lines.
inline constexpr std::size_t kCacheLineBytes = 128;
inline constexpr std::uint32_t kCapacityMax = 1u << 24;

template <class T>
class SpscRing {
  static_assert(std::is_trivially_copyable_v<T>, "messages are copied between threads as bytes");

 public:
  // `capacity` is the number of messages that the ring holds. It must be a power of two.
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
    // Relaxed ordering is enough, because only the producer writes `tail`.
    const std::uint32_t tail = producer_.tail.load(std::memory_order_relaxed);
    if (tail - producer_.head_seen > mask_) {
      // Acquire pairs with the release store in consume(), so the consumer has finished reading the slot.
      producer_.head_seen = consumer_.head.load(std::memory_order_acquire);
      if (tail - producer_.head_seen > mask_) return false;
    }
    slots_[tail & mask_] = message;
    // Release pairs with the acquire loads in consume() and empty() and makes the message visible.
    producer_.tail.store(tail + 1, std::memory_order_release);
    return true;
  }

  // Returns a lower bound on the number of messages that can be pushed now. Producer only.
  [[nodiscard]] std::uint32_t free_slots() {
    // Acquire pairs with the consumer's release store of head, as in try_push.
    producer_.head_seen = consumer_.head.load(std::memory_order_acquire);
    return capacity() - (producer_.tail.load(std::memory_order_relaxed) - producer_.head_seen);
  }

  // Calls f(const T&) for at most `budget` messages, in order, and returns their number. `f` receives a copy
  // of each message and may push into any ring. The slots become free for the producer only after the last
  // call of `f`. Only the consumer may call this function.
  template <class F>
  std::uint32_t consume(std::uint32_t budget, F&& f) {
    // Relaxed ordering is enough, because only the consumer writes `head`.
    const std::uint32_t head = consumer_.head.load(std::memory_order_relaxed);
    if (consumer_.tail_seen == head) {
      // Acquire pairs with the release store in try_push(), so all slots before `tail` are written.
      consumer_.tail_seen = producer_.tail.load(std::memory_order_acquire);
    }
    const std::uint32_t ready = consumer_.tail_seen - head;
    const std::uint32_t count = ready < budget ? ready : budget;
    for (std::uint32_t i = 0; i < count; ++i) {
      const T message = slots_[(head + i) & mask_];
      f(message);
    }
    // Release pairs with the producer's acquire load of `head` and allows it to reuse these slots.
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
  // The fields that the producer writes. They share no cache line with the consumer's fields.
  struct alignas(kCacheLineBytes) Producer {
    std::atomic<std::uint32_t> tail{0};  // next position to write
    std::uint32_t head_seen = 0;         // cached copy of Consumer::head, which may be outdated
  };
  // The fields that the consumer writes. They share no cache line with the producer's fields.
  struct alignas(kCacheLineBytes) Consumer {
    std::atomic<std::uint32_t> head{0};  // next position to read
    std::uint32_t tail_seen = 0;         // cached copy of Producer::tail, which may be outdated
  };

  const std::uint32_t mask_;
  const std::unique_ptr<T[]> slots_;
  Producer producer_;
  Consumer consumer_;
};

}  // namespace esc::ring
