#include "esc/broker/request_memory.h"

#include <algorithm>
#include <memory>

#include "esc/base/units.h"

namespace esc::broker {
namespace {

// The first block is enough for most requests. Each further block is as large as all earlier blocks together
// (four times that for responses), up to kBlockBytesMax.
constexpr std::size_t kArenaBytesFirst = 4 * kKiB;
constexpr std::size_t kResponseBytesFirst = kKiB;
constexpr std::size_t kBlockBytesMax = 256 * kKiB;

}  // namespace

ByteSpan PoolBlocks::take(BufferPool& pool, std::size_t bytes, std::size_t block_bytes) {
  const ByteSpan block = pool.borrow(std::max(bytes + sizeof(Head), block_bytes));
  if (block.empty()) return {};
  newest_ = new (block.data()) Head{newest_, &pool, block.size()};
  bytes_ += block.size();
  return block.subspan(sizeof(Head));
}

void PoolBlocks::release() {
  while (newest_ != nullptr) {
    const Head block = *newest_;
    block.pool->free({reinterpret_cast<std::byte*>(newest_), block.bytes});
    newest_ = block.next;
  }
  bytes_ = 0;
}

std::span<std::byte> RequestMemory::more(std::size_t bytes) {
  return blocks_.take(*pool_, bytes, std::clamp(blocks_.bytes(), kArenaBytesFirst, kBlockBytesMax));
}

std::string_view RequestMemory::keep(std::string_view text) {
  const std::span<char> copy = allocate<char>(text.size());
  if (copy.data() == nullptr) return {};
  std::ranges::copy(text, copy.begin());
  return {copy.data(), copy.size()};
}

void RequestMemory::release() {
  blocks_.release();
  arena_ = Arena(*this);
}

ByteSpan ResponseBuffer::next_buffer(std::size_t bytes) {
  return blocks_.take(*pool_, bytes, std::clamp(4 * blocks_.bytes(), kResponseBytesFirst, kBlockBytesMax));
}

bool ResponseBuffer::add_piece(ByteView piece) {
  if (count_ == room_) {
    const ByteSpan larger = blocks_.take(*pool_, 4 * room_ * sizeof(struct iovec));
    if (larger.empty()) return false;
    auto* const moved = reinterpret_cast<struct iovec*>(larger.data());
    std::uninitialized_copy_n(pieces_, count_, moved);
    pieces_ = moved;
    room_ *= 4;
  }
  pieces_[count_++] = {const_cast<std::byte*>(piece.data()), piece.size()};
  bytes_ += piece.size();
  return true;
}

void ResponseBuffer::release() {
  blocks_.release();
  pieces_ = inline_.data();
  count_ = 0;
  room_ = kPiecesInline;
  bytes_ = 0;
}

}  // namespace esc::broker
