// A bump allocator over blocks that somebody else owns: decoding a request or building a response takes its
// arrays from here, so the data path never calls malloc. Objects must be trivially destructible.
//
// Threading: single owner. Lifetime: everything allocated lives as long as the blocks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <type_traits>

namespace esc {

// Where an arena that is full finds its next block.
class ArenaSource {
 public:
  // At least `bytes`, for as long as the arena is used; empty: there is no more.
  [[nodiscard]] virtual std::span<std::byte> more(std::size_t bytes) = 0;

 protected:
  ~ArenaSource() = default;
};

class Arena {
 public:
  // One block, and nothing behind it.
  explicit Arena(std::span<std::byte> block) : block_(block) {}
  // Grows by the blocks that `room` gives.
  explicit Arena(ArenaSource& room) : room_(&room) {}

  // `count` value-initialised objects, or a null span when there is no room (the caller answers "too large";
  // an empty request returns a valid empty span with data() != nullptr).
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
  // Of the newest block.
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
  // Goes on with the block that has more left: a long array does not end the use of the one before it.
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
