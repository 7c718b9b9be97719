// A binary buddy allocator that serves variable-size buffers from one fixed memory region.
//
// Pools hold responses and the requests that span receive buffers, so clients cannot make that memory grow
// without bound. allocate() takes O(log n) and does not use the heap.
//
// A request that has started must be able to finish. borrow() therefore falls back to the heap, up to a total
// of twice the capacity. The pool is "in debt" while its usage exceeds its capacity. During that time
// allocate() fails and no new request starts (RequestManager::dispatch).
//
// A record batch can be larger than the whole pool. allocate_batch() puts large batches on the heap under a
// separate limit, so a client that transfers one slowly does not block other requests.
//
// Threading: one core allocates and frees; another core may fill a buffer. Errors: an allocation returns an
// empty span if no memory is available, and the caller applies back-pressure.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "esc/base/bytes.h"

namespace esc::broker {

class BufferPool {
 public:
  static constexpr std::size_t kBlockBytesMin = 1024;

  // The capacity is `bytes`, rounded down to a multiple of kBlockBytesMin.
  explicit BufferPool(std::size_t bytes);
  BufferPool(const BufferPool&) = delete;
  BufferPool& operator=(const BufferPool&) = delete;

  // Allocates `bytes`, rounded up to a power of two and aligned to kBlockBytesMin. Returns an empty span if
  // no such block is free.
  [[nodiscard]] ByteSpan allocate(std::size_t bytes);
  // Allocates like allocate(), but falls back to the heap. Returns an empty span if the total usage would
  // exceed twice the capacity.
  [[nodiscard]] ByteSpan borrow(std::size_t bytes);
  // Allocates memory for a record batch of any size. Returns an empty span if the pool is full or, for a
  // large batch, if the limit for large batches is reached.
  [[nodiscard]] ByteSpan allocate_batch(std::size_t bytes);
  // Frees a buffer, which must be exactly the span that was allocated.
  void free(ByteSpan buffer);

  [[nodiscard]] std::size_t capacity() const { return capacity_; }
  [[nodiscard]] std::size_t used() const { return used_; }
  [[nodiscard]] bool in_debt() const { return used_ > capacity_; }
  // Returns the largest size that allocate() can provide.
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
  std::vector<ByteSpan> long_;  // the large batches on the heap
  std::size_t long_bytes_ = 0;
  std::uint32_t top_order_ = 0;
  std::unique_ptr<std::byte[], Release> memory_;
  std::vector<FreeBlock*> free_;  // free lists, indexed by order (log2 of size / kBlockBytesMin)
  // One entry for every kBlockBytesMin of the region. If a free block starts at that position, the entry
  // holds the block's order plus 1. Otherwise the entry is 0.
  std::vector<std::uint8_t> free_order_;
};

}  // namespace esc::broker
