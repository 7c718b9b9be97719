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
  // A buffer holds the largest append plus one block at each end.
  static constexpr std::size_t kAppendBytesMax = 256 * kKiB;
  static constexpr std::size_t kBufferBytes = kAppendBytesMax + 2 * kBlockBytes;

  struct GiveBack {
    DirectBlocks* owner = nullptr;
    void operator()(std::byte* block) const { owner->free_.push_back(block); }
  };
  using Block = std::unique_ptr<std::byte, GiveBack>;

  DirectBlocks(std::uint32_t appends_max, std::uint32_t blocks_max);
  // Returns a free block, or null if all are in use.
  [[nodiscard]] Block take();
  // Copies `head` and `pieces` into buffer number `append` and pads the result with zeros to a block
  // boundary.
  [[nodiscard]] ByteSpan gather(std::uint32_t append, ByteView head, std::span<const iovec> pieces);

 private:
  struct Free {
    void operator()(std::byte* memory) const;
  };
  std::unique_ptr<std::byte, Free> buffers_;
  std::unique_ptr<std::byte, Free> blocks_;
  std::vector<std::byte*> free_;
};

}  // namespace esc::store
