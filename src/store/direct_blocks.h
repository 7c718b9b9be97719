// Aligned memory for O_DIRECT appends to segment files. O_DIRECT writes whole blocks, so an append must
// repeat the contents of the file's partial last block and end with zero padding. This class provides blocks
// to cache those contents and buffers to assemble the writes. Both are allocated once and become resident on
// first use.
//
// One core owns the pool, which must outlive the blocks taken from it.
#pragma once

#include <sys/uio.h>

#include <cstdint>
#include <memory>
#include <span>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/units.h"

namespace esc::store {

class DirectBlocks {
 public:
  struct GiveBack {
    DirectBlocks* owner = nullptr;
    void operator()(std::byte* block) const { owner->free_.push_back(block); }
  };
  using Block = std::unique_ptr<std::byte, GiveBack>;

  // The pool is sized for `appends_max` concurrent appends with a total size of `append_bytes_max`.
  DirectBlocks(std::uint32_t appends_max, std::uint64_t append_bytes_max, std::uint32_t blocks_max);
  // Returns a free block, or null if all are in use.
  [[nodiscard]] Block take();
  // Returns a buffer of `bytes`, rounded up to whole blocks, or an empty span if the pool has no room.
  [[nodiscard]] ByteSpan take_buffer(std::size_t bytes);
  void return_buffer(ByteSpan buffer);
  // Copies `head` and `pieces` into `buffer` and fills the rest with zeros.
  static void gather(ByteSpan buffer, ByteView head, std::span<const iovec> pieces);

 private:
  struct Free {
    void operator()(std::byte* memory) const;
  };
  std::size_t buffer_bytes_;
  std::unique_ptr<std::byte, Free> buffers_;
  std::vector<ByteSpan> taken_;  // the buffers in use, ordered by address
  std::unique_ptr<std::byte, Free> blocks_;
  std::vector<std::byte*> free_;
};

}  // namespace esc::store
