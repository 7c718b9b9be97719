// Variable-size buffers from one fixed block: a binary buddy allocator.
//
// Requests that span receive buffers and responses being built live here, so their total is bounded by the
// profile whatever clients do. O(log n) per call, no allocation after construction.
//
// What has begun must be able to end: borrow() goes on outside of the block when that is full, up to as much
// again. While the pool is in debt nothing else gets memory, and nothing new begins
// (RequestManager::dispatch). One record batch may be longer than all of the block: allocate_batch() puts it
// beside, where it is in nobody's way, however slowly its client sends or reads it.
//
// Threading: one core allocates and frees; another may fill a buffer it was handed. Errors: an empty span
// when nothing large enough is free (back-pressure).
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "esc/base/bytes.h"

namespace esc::broker {

class BufferPool {
 public:
  static constexpr std::size_t kBlockBytesMin = 1024;

  // `bytes` is rounded down to whole blocks of the largest power of two that fits.
  explicit BufferPool(std::size_t bytes);
  BufferPool(const BufferPool&) = delete;
  BufferPool& operator=(const BufferPool&) = delete;

  // At least `bytes`, rounded up to a power of two, kBlockBytesMin-aligned. Empty: none free.
  [[nodiscard]] ByteSpan allocate(std::size_t bytes);
  // For what has begun. Empty: even the debt has its limit.
  [[nodiscard]] ByteSpan borrow(std::size_t bytes);
  // For a record batch, of any size. Empty: none free, or as many long ones as there may be.
  [[nodiscard]] ByteSpan allocate_batch(std::size_t bytes);
  // Exactly a span that one of these returned.
  void free(ByteSpan buffer);

  [[nodiscard]] std::size_t capacity() const { return capacity_; }
  [[nodiscard]] std::size_t used() const { return used_; }
  [[nodiscard]] bool in_debt() const { return used_ > capacity_; }
  // The largest size allocate() could ever satisfy.
  [[nodiscard]] std::size_t bytes_max() const { return kBlockBytesMin << top_order_; }

 private:
  struct FreeBlock {
    FreeBlock* next;
    FreeBlock* previous;
  };
  [[nodiscard]] bool owns(ByteSpan buffer) const {
    return buffer.data() >= memory_.get() && buffer.data() < memory_.get() + capacity_;
  }
  [[nodiscard]] std::size_t slot_of(const std::byte* block) const {
    return static_cast<std::size_t>(block - memory_.get()) / kBlockBytesMin;
  }
  void push(std::byte* block, std::uint32_t order);
  void remove(std::byte* block, std::uint32_t order);

  struct Release {
    void operator()(std::byte* p) const;
  };
  std::size_t capacity_ = 0;
  std::size_t used_ = 0;
  std::vector<ByteSpan> long_;  // beside the block
  std::size_t long_bytes_ = 0;
  std::uint32_t top_order_ = 0;
  std::unique_ptr<std::byte[], Release> memory_;
  std::vector<FreeBlock*> free_;  // by order
  std::vector<std::uint8_t>
      free_order_;  // per smallest block: order + 1 of the free block starting here, or 0
};

}  // namespace esc::broker
