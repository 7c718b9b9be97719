#include "direct_blocks.h"

#include <cstdlib>
#include <cstring>

#include "esc/base/assert.h"

namespace esc::store {
namespace {

std::byte* allocate_blocks(std::size_t bytes) {
  void* memory = std::aligned_alloc(kBlockBytes, bytes);
  ESC_ASSERT_MSG(memory != nullptr, "out of memory at startup");
  return static_cast<std::byte*>(memory);
}

}  // namespace

void DirectBlocks::Free::operator()(std::byte* memory) const {
  std::free(memory);
}

// The factor of two allows for fragmentation. Each append also needs up to one block at each end.
DirectBlocks::DirectBlocks(std::uint32_t appends_max, std::uint64_t append_bytes_max,
                           std::uint32_t blocks_max)
    : buffer_bytes_(2 * (align_up(append_bytes_max, kBlockBytes) + std::size_t{appends_max} * kBlockBytes)),
      buffers_(allocate_blocks(buffer_bytes_)),
      blocks_(allocate_blocks(std::size_t{blocks_max} * kBlockBytes)) {
  taken_.reserve(appends_max);
  free_.reserve(blocks_max);
  for (std::size_t i = blocks_max; i-- > 0;) free_.push_back(blocks_.get() + i * kBlockBytes);
}

DirectBlocks::Block DirectBlocks::take() {
  if (free_.empty()) return {nullptr, GiveBack{this}};
  std::byte* const block = free_.back();
  free_.pop_back();
  return {block, GiveBack{this}};
}

// First fit reuses the lowest addresses, so the end of the pool rarely becomes resident.
ByteSpan DirectBlocks::take_buffer(std::size_t bytes) {
  const std::size_t whole = align_up(bytes, kBlockBytes);
  std::byte* start = buffers_.get();
  const auto fits_before = [&](const std::byte* end) {
    return static_cast<std::size_t>(end - start) >= whole;
  };
  auto next = taken_.begin();
  for (; next != taken_.end() && !fits_before(next->data()); ++next) start = next->data() + next->size();
  if (!fits_before(buffers_.get() + buffer_bytes_)) return {};
  return *taken_.emplace(next, start, whole);
}

void DirectBlocks::return_buffer(ByteSpan buffer) {
  std::erase_if(taken_, [&](ByteSpan taken) { return taken.data() == buffer.data(); });
}

void DirectBlocks::gather(ByteSpan buffer, ByteView head, std::span<const iovec> pieces) {
  std::size_t used = 0;
  const auto add = [&](const void* from, std::size_t bytes) {
    ESC_ASSERT(bytes <= buffer.size() - used);
    if (bytes > 0) std::memcpy(buffer.data() + used, from, bytes);
    used += bytes;
  };
  add(head.data(), head.size());
  for (const iovec& piece : pieces) add(piece.iov_base, piece.iov_len);
  std::memset(buffer.data() + used, 0, buffer.size() - used);
}

}  // namespace esc::store
