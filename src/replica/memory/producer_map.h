// A bounded hash map from (partition, producer id) to ProducerState. Entries are also linked in least
// recently used (LRU) order, both globally and per partition. The oldest entries can be marked as idle.
//
// Threading: the Raft group's CPU core. Memory: chunks of 256 slots, allocated on demand up to the capacity.
// An insertion allocates only for a new chunk, more buckets or a new highest partition id.
#pragma once

#include <memory>
#include <vector>

#include "producer_state.h"

namespace esc::replica {

class ProducerMap {
 public:
  explicit ProducerMap(std::uint32_t capacity) : capacity_(capacity) {}

  [[nodiscard]] std::uint32_t size() const { return size_; }
  [[nodiscard]] std::uint32_t capacity() const { return capacity_; }
  [[nodiscard]] bool full() const { return size_ == capacity_; }

  [[nodiscard]] ProducerState* find(const ProducerKey& key);
  [[nodiscard]] const ProducerState* find(const ProducerKey& key) const {
    return const_cast<ProducerMap*>(this)->find(key);
  }
  // Inserts the key as the newest entry. The key must be absent, and the map must not be full.
  ProducerState& insert(const ProducerKey& key);
  // Makes an existing entry the newest.
  void touch(const ProducerKey& key);
  void erase(const ProducerKey& key);
  void erase_partition(PartitionId partition);
  void clear();

  // Returns the least recently used key. Requires size() > 0.
  [[nodiscard]] ProducerKey oldest() const { return place(oldest_).key; }
  [[nodiscard]] ProducerKey newest() const { return place(newest_).key; }
  [[nodiscard]] std::uint64_t last_serial() const { return serial_; }
  // Returns the oldest entry that is not marked as idle, or null. touch() removes the mark.
  [[nodiscard]] const ProducerState* oldest_active() const {
    return active_ == kNone ? nullptr : &place(active_).state;
  }
  // Marks oldest_active() as idle.
  void mark_idle();
  [[nodiscard]] std::uint32_t idle_count() const { return idle_count_; }
  // Starts a resumable iteration from newest to oldest. It skips entries that are touched or erased
  // meanwhile.
  void begin_walk() { walk_ = newest_; }
  // Returns the iteration's current entry, or null at the end.
  [[nodiscard]] const ProducerState* walked() const { return walk_ == kNone ? nullptr : &place(walk_).state; }
  [[nodiscard]] const ProducerKey& walked_key() const { return place(walk_).key; }
  void walk_on() { walk_ = place(walk_).older; }
  // Calls fn(const ProducerKey&, const ProducerState&) for each entry, oldest first.
  template <class F>
  void for_each(F&& fn) const {
    for (std::uint32_t at = oldest_; at != kNone; at = place(at).newer) fn(place(at).key, place(at).state);
  }
  // Does the same for the entries of one partition.
  template <class F>
  void for_each(PartitionId partition, F&& fn) const {
    if (partition.value() >= chains_.size()) return;
    for (std::uint32_t at = chains_[partition.value()].first; at != kNone; at = place(at).next)
      fn(place(at).key, place(at).state);
  }
  // Restores the LRU order after loading, by sorting on the Raft index of each entry's last batch.
  void sort_by_index();

 private:
  static constexpr std::uint32_t kNone = UINT32_MAX;
  static constexpr std::uint32_t kChunkPlaces = 256;
  struct Place {
    ProducerKey key;
    ProducerState state;
    // next slot in the hash bucket, or in the free list if this slot is unused
    std::uint32_t bucket_next = kNone;
    std::uint32_t older = kNone;
    std::uint32_t newer = kNone;
    std::uint32_t previous = kNone;  // links within the partition
    std::uint32_t next = kNone;
  };
  struct Chain {
    std::uint32_t first = kNone;
    std::uint32_t last = kNone;
  };

  [[nodiscard]] Place& place(std::uint32_t at) { return chunks_[at / kChunkPlaces][at % kChunkPlaces]; }
  [[nodiscard]] const Place& place(std::uint32_t at) const {
    return chunks_[at / kChunkPlaces][at % kChunkPlaces];
  }
  [[nodiscard]] std::uint32_t& bucket(const ProducerKey& key);
  [[nodiscard]] std::uint32_t locate(const ProducerKey& key);
  [[nodiscard]] std::uint32_t take_place();
  void grow_buckets();
  void add_to_bucket(std::uint32_t at);
  void link(std::uint32_t at);
  void unlink(std::uint32_t at);
  void remove(std::uint32_t at);

  std::uint32_t capacity_;
  std::uint32_t size_ = 0;
  std::vector<std::unique_ptr<Place[]>> chunks_;
  std::vector<std::uint32_t> buckets_;
  std::vector<Chain> chains_;  // by partition
  std::uint32_t free_ = kNone;
  std::uint32_t oldest_ = kNone;
  std::uint32_t newest_ = kNone;
  std::uint32_t walk_ = kNone;
  std::uint32_t active_ = kNone;  // all older entries are idle
  std::uint32_t idle_count_ = 0;
  std::uint64_t serial_ = 0;
};

}  // namespace esc::replica
