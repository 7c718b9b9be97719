// What one request holds of its core's buffer pools. It grows block by block with what the request turns out
// to need, and goes back at once: no handler counts blocks or frees anything.
//
// Threading: the core of the pools; another core may use what was allocated. Errors: a null span when the
// pool and its debt are used up.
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

// Blocks of a pool, linked through their own first bytes.
class PoolBlocks {
 public:
  PoolBlocks() = default;
  PoolBlocks(const PoolBlocks&) = delete;
  PoolBlocks& operator=(const PoolBlocks&) = delete;
  // Room for `bytes`, and for more when a block of `block_bytes` has it. Empty: there is no memory.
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

// Everything that is decoded from a request, and that its handler needs until the answer is written.
class RequestMemory final : public ArenaSource {
 public:
  void open(BufferPool& pool) { pool_ = &pool; }
  [[nodiscard]] Arena& arena() { return arena_; }
  template <class T>
  [[nodiscard]] std::span<T> allocate(std::size_t count) {
    return arena_.allocate<T>(count);
  }
  // A copy that outlives the request's frame; empty without memory.
  [[nodiscard]] std::string_view keep(std::string_view text);
  void release();
  [[nodiscard]] std::span<std::byte> more(std::size_t bytes) override;

 private:
  BufferPool* pool_ = nullptr;
  PoolBlocks blocks_;
  Arena arena_{*this};
};

// The encoded answer, as the pieces of one gathered write.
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
