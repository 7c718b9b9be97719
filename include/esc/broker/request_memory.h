// The memory of one request and its response, taken from the core's buffer pools. It grows block by block and
// is released as a whole, so handlers never free anything.
//
// Threading: the core that owns the pools allocates; another core may use the memory. Errors: an allocation
// returns a null span if BufferPool::borrow() fails.
#pragma once

#include <sys/uio.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string_view>

#include "esc/base/arena.h"
#include "esc/broker/buffer_pool.h"
#include "esc/wire/writer.h"

namespace esc::broker {

// A list of pool blocks, linked through a header at the start of each block.
class PoolBlocks {
 public:
  PoolBlocks() = default;
  PoolBlocks(const PoolBlocks&) = delete;
  PoolBlocks& operator=(const PoolBlocks&) = delete;
  // Adds a block and returns its usable space, which is at least `bytes`. `block_bytes` is the minimum size
  // of the block. Returns an empty span if there is no memory.
  [[nodiscard]] ByteSpan take(BufferPool& pool, std::size_t bytes, std::size_t block_bytes = 0);
  void release();
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  struct alignas(std::max_align_t) Head {
    Head* next;
    BufferPool* pool;
    std::size_t bytes;
  };
  Head* newest_ = nullptr;
  std::size_t bytes_ = 0;
};

// An arena for the decoded request and the handler's state. It is released when the response has been
// encoded.
class RequestMemory final : public ArenaSource {
 public:
  void open(BufferPool& pool) { pool_ = &pool; }
  [[nodiscard]] Arena& arena() { return arena_; }
  template <class T>
  [[nodiscard]] std::span<T> allocate(std::size_t count) {
    return arena_.allocate<T>(count);
  }
  // Returns a copy of `text` that outlives the received bytes, or an empty view if there is no memory.
  [[nodiscard]] std::string_view keep(std::string_view text);
  void release();
  [[nodiscard]] std::span<std::byte> more(std::size_t bytes) override;

 private:
  BufferPool* pool_ = nullptr;
  PoolBlocks blocks_;
  Arena arena_{*this};
};

// An encoded response, held as the iovec list of one vectored write.
class ResponseBuffer final : public wire::Outlet {
 public:
  void open(BufferPool& pool) { pool_ = &pool; }
  [[nodiscard]] std::span<const struct iovec> pieces() const { return {pieces_, count_}; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  void release();
  [[nodiscard]] ByteSpan next_buffer(std::size_t bytes) override;
  [[nodiscard]] bool add_piece(ByteView piece) override;

 private:
  static constexpr std::size_t kPiecesInline = 8;

  BufferPool* pool_ = nullptr;
  PoolBlocks blocks_;
  std::array<struct iovec, kPiecesInline> inline_;
  struct iovec* pieces_ = inline_.data();
  std::size_t count_ = 0;
  std::size_t room_ = kPiecesInline;
  std::uint64_t bytes_ = 0;
};

}  // namespace esc::broker
