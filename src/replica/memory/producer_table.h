// The idempotent producer state of a Raft group's partitions.
//
// ProducerTable holds the committed state. This state depends only on Raft log entries and their timestamps,
// so it is identical on all replicas at the same Raft index. A producer's state in a partition expires 24
// hours after its last batch. That time is measured by the timestamps of the entries (Raft log time). A full
// table evicts the least recently used producer. The leader ensures that this producer is idle (see
// Producers).
//
// ProducerOverlay holds the leader's uncommitted state. The overlay starts empty in each term, because a new
// leader appends batches only after all entries of earlier terms are committed.
//
// Threading: the Raft group's CPU core. Memory: about 280 bytes per (partition, producer); see ProducerMap.
#pragma once

#include <optional>

#include "esc/base/bytes.h"
#include "esc/base/state_records.h"
#include "esc/replica/frame_ring.h"
#include "producer_map.h"

namespace esc::replica {

inline constexpr std::uint32_t kPendingProducersMax = 8'192;
inline constexpr WallMs kProducerExpiryMs = 24 * 3600 * WallMs{1000};
// Clients stop retrying a batch much sooner: after two to five minutes by default.
inline constexpr WallMs kProducerIdleMs = 15 * 60 * WallMs{1000};

class ProducerTable {
 public:
  explicit ProducerTable(std::uint32_t capacity) : map_(capacity) {}

  [[nodiscard]] const ProducerState* find(const ProducerKey& key) const { return map_.find(key); }
  // Applies a committed batch, in log order. The table counts as full at `size_max` entries.
  void apply(ProducerBatch batch, std::uint32_t size_max = UINT32_MAX);
  // Marks the entries that have had no batch for kProducerIdleMs, and returns the number of the others. The
  // work is bounded, so several calls may be needed to mark all entries.
  std::uint32_t count_active(WallMs now);
  void forget(PartitionId partition);
  void clear();

  // Calls fn(const ProducerKey&, const ProducerState&) for each producer of the partition, oldest first.
  template <class F>
  void for_each(PartitionId partition, F&& fn) const {
    map_.for_each(partition, fn);
  }
  // Loads saved producers of `partition`. Call finish_load() after the last partition. Returns false for
  // malformed input, and the caller must then clear the table.
  [[nodiscard]] bool load(PartitionId partition, ByteView bytes);
  void finish_load();

  // Starts saving the current state to `out`. Unless `everything` is true, only the producers that changed
  // since the previous begin_saving() are saved. Afterward, call save_some() until it returns true.
  void begin_saving(StateRecords& out, bool everything);
  [[nodiscard]] bool save_some();
  // Returns the lowest serial number in use. A producer gets a new, higher serial number with each batch, so
  // producers expire in the order of these numbers. A checkpoint can therefore store this one number instead
  // of a deletion record for each expired producer.
  [[nodiscard]] std::uint64_t oldest_serial() const;

  [[nodiscard]] std::uint32_t size() const { return map_.size(); }
  // Returns the number of producers evicted because the table was full.
  [[nodiscard]] std::uint64_t evicted() const { return evicted_; }

 private:
  void expire();
  void mark_idle(WallMs now, std::uint32_t count_max);
  void erase(ProducerKey key);
  void save_if_pending(const ProducerKey& key, const ProducerState& state);

  ProducerMap map_;
  WallMs time_ = 0;  // Raft log time of the last applied batch
  std::uint64_t evicted_ = 0;
  StateRecords* out_ = nullptr;  // set while saving
  // The current save covers the producers with serial numbers in (saving_above_, saving_through_].
  std::uint64_t saving_above_ = 0;
  std::uint64_t saving_through_ = 0;
};

class ProducerOverlay {
 public:
  explicit ProducerOverlay(std::uint32_t capacity = kPendingProducersMax) : map_(capacity) {}

  // Returns the producer's state including uncommitted batches, or null if it is unknown.
  [[nodiscard]] const ProducerState* find(const ProducerTable& committed, const ProducerKey& key) const {
    const ProducerState* pending = map_.find(key);
    return pending != nullptr ? pending : committed.find(key);
  }
  [[nodiscard]] bool contains(const ProducerKey& key) const { return map_.find(key) != nullptr; }
  [[nodiscard]] bool has_room(const ProducerKey& key) const { return !map_.full() || contains(key); }
  // Records an appended batch. Requires has_room().
  void add(const ProducerTable& committed, const ProducerBatch& batch);
  // Removes the producer from the overlay if it has no batch after the committed index `index`.
  void committed(const ProducerKey& key, Index index);
  void forget(PartitionId partition) { map_.erase_partition(partition); }
  void clear() { map_.clear(); }
  [[nodiscard]] std::uint32_t size() const { return map_.size(); }

 private:
  ProducerMap map_;
};

// Extracts the producer fields of a valid batch. Returns nullopt if the producer is not idempotent.
[[nodiscard]] std::optional<ProducerBatch> producer_batch(PartitionId partition, ByteView batch);
// Fills in the batch's position from its Raft log entry.
void place(ProducerBatch& batch, const EntryRecord& record);
// Fills in only the time and the index, for an entry without records.
void place_in_log(ProducerBatch& batch, const EntryRecord& record);

}  // namespace esc::replica
