// A fixed-size hash map from a record key to its newest offset, used by log compaction.
//
// Keys are stored as 128-bit keyed hashes, so the probability of any collision among 2^32 keys is 2^-65. The
// map uses linear probing with 24-byte slots and is at most 3/4 full. It allocates only in the constructor
// and is not thread-safe.
#pragma once

#include <cstdint>
#include <cstdlib>
#include <memory>

#include "esc/base/ids.h"
#include "esc/dedup/id.h"

namespace esc::store {

class KeyMap {
 public:
  // Sizes the map for `keys_max` keys, but uses at most `memory_bytes`.
  KeyMap(std::uint64_t memory_bytes, std::uint64_t keys_max);

  // Sets the key's offset. Offsets must be ascending. Returns false if the key is new and the map is full.
  [[nodiscard]] bool put(const dedup::Id& key, Offset offset);
  // Returns the key's newest offset, or -1 if the key is absent.
  [[nodiscard]] Offset find(const dedup::Id& key) const;
  [[nodiscard]] std::uint64_t keys() const { return used_; }
  [[nodiscard]] std::uint64_t capacity() const { return used_max_; }

 private:
  struct Slot {
    dedup::Id key;
    std::int64_t offset_plus_one = 0;  // 0 marks an empty slot, so zeroed memory is an empty map
  };
  static_assert(sizeof(Slot) == 24);
  [[nodiscard]] Slot& slot(const dedup::Id& key) const;

  std::uint64_t slot_count_;
  std::uint64_t used_max_;
  // The slots come from calloc, which maps zero pages on demand instead of stalling the core to clear them.
  struct Free {
    void operator()(Slot* slots) const { std::free(slots); }
  };
  std::unique_ptr<Slot[], Free> slots_;
  std::uint64_t used_ = 0;
};

}  // namespace esc::store
