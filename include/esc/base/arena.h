// A bump allocator over caller-owned blocks. Request decoding and response building use it to avoid malloc on
// the data path. Objects must be trivially destructible and live as long as the blocks. It is not
// thread-safe.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <type_traits>

namespace esc {

// Supplies more blocks to a full Arena.
class ArenaSource {
 public:
  // Returns a block of at least `bytes` that stays valid while the arena is used, or an empty span on
  // failure.
  [[nodiscard]] virtual std::span<std::byte> more(std::size_t bytes) = 0;

 protected:
  ~ArenaSource() = default;
};

class Arena {
 public:
  // Creates an arena with one fixed block.
  explicit Arena(std::span<std::byte> block) : block_(block) {}
  // Creates an arena that gets blocks from `room` as needed.
  explicit Arena(ArenaSource& room) : room_(&room) {}

  // Returns `count` value-initialized objects. If memory runs out, the span's data() is null and the caller
  // should report that the request is too large. A count of 0 gives an empty span with non-null data().
  template <class T>
  [[nodiscard]] std::span<T> allocate(std::size_t count) {
    static_assert(std::is_trivially_destructible_v<T>);
    static_assert(alignof(T) <= alignof(std::max_align_t));
    if (count > PTRDIFF_MAX / sizeof(T)) return {};
    std::byte* const at = take(count * sizeof(T), alignof(T));
    if (at == nullptr) return {};
    T* const first = reinterpret_cast<T*>(at);
    std::uninitialized_value_construct_n(first, count);
    return {first, count};
  }

  void reset() { used_ = 0; }
  // used() and capacity() refer to the current block only.
  [[nodiscard]] std::size_t used() const { return used_; }
  [[nodiscard]] std::size_t capacity() const { return block_.size(); }

 private:
  [[nodiscard]] std::byte* take(std::size_t bytes, std::size_t alignment) {
    const std::size_t start = (used_ + alignment - 1) & ~(alignment - 1);
    if (start > block_.size() || bytes > block_.size() - start || block_.data() == nullptr)
      return room_ == nullptr ? nullptr : take_from_new_block(bytes);
    used_ = start + bytes;
    return block_.data() + start;
  }
  // Allocates from a new block. To limit waste, later allocations use either the old or the new block,
  // whichever has more free space.
  [[nodiscard]] std::byte* take_from_new_block(std::size_t bytes) {
    const std::span<std::byte> block = room_->more(bytes);
    if (block.data() == nullptr) return nullptr;
    if (block.size() - bytes >= block_.size() - used_) {
      block_ = block;
      used_ = bytes;
    }
    return block.data();
  }

  std::span<std::byte> block_;
  std::size_t used_ = 0;
  ArenaSource* room_ = nullptr;
};

}  // namespace esc
