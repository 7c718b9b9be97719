// The tail cache serves each partition's newest batches from memory, so most fetches need no disk read. The
// batches stay in the frame ring, the buffer that holds the newest Raft log entries and identifies them by
// serial number. The cache keeps one linked list of ring entries per partition.
//
// Adding a batch to a list advances the partition's next offset. The leader adds a batch when it appends the
// batch to the Raft log. A follower adds a batch only when the batch is committed. Reads stop at the high
// watermark. A list may also contain batches that are already in the segment files.
//
// Threading: one CPU core. Memory: the links are stored in the ring's EntryRecords.
#pragma once

#include <cstdint>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/ids.h"
#include "esc/replica/frame_ring.h"
#include "esc/replica/partition.h"
#include "esc/replica/tail_cache_read.h"

namespace esc::replica {

class TailCache {
 public:
  explicit TailCache(FrameRing& ring) : ring_(ring) {}

  // --- maintaining the lists ---

  // Appends the batch at `serial` to the partition's list and advances the partition's next offset.
  void add(Partition& partition, std::uint64_t serial);
  // Unlinks the ring's oldest entry before it is reclaimed.
  void leave_ring(EntryRecord& record);
  // Unlinks all batches from serial number `first` onward and rolls back their offsets.
  void take_back(std::uint64_t first);
  // Empties the list of a deleted partition, calling fn(serial) for each entry, oldest first.
  template <class F>
  void dissolve(Partition& partition, F&& fn) {
    for (std::uint64_t at = partition.tail().oldest; at != kNoEntry;) {
      const std::uint64_t newer = let_go(ring_.entry(at));
      fn(at);
      at = newer;
    }
    partition.tail() = {};
  }
  // Empties all lists before a snapshot is installed. The snapshot's batches go directly to the segment
  // files, so a list would otherwise have a gap between its old batches and those added afterward.
  void dissolve_all(const std::vector<Partition*>& partitions);

  // --- reading ------------------------------------------------------------------------------------

  // Returns true if the cache can serve `offset`, which must be below the high watermark.
  [[nodiscard]] bool has(const Partition& partition, Offset offset) const;
  // Returns the entry that contains `offset`, which must be cached.
  [[nodiscard]] const EntryRecord& entry_of(const Partition& partition, Offset offset) const;
  // Copies whole committed batches to `into`, starting with the one that contains `offset`. Stops at the
  // first batch that does not fit or that begins at or after `until`.
  [[nodiscard]] TailCacheRead read(const Partition& partition, Offset offset, ByteSpan into,
                                   Offset until = Offset(INT64_MAX)) const;
  // Returns the size of the committed batches from `offset` to `until`. Stops counting at `limit`.
  [[nodiscard]] std::uint64_t bytes_from(const Partition& partition, Offset offset, std::uint64_t limit,
                                         Offset until = Offset(INT64_MAX)) const;
  // Returns the first batch whose maximum timestamp is at least `timestamp`, or null. Skips batches that end
  // before `from` or before the log start offset.
  [[nodiscard]] const EntryRecord* at_time(const Partition& partition, WallMs timestamp, Offset from) const;
  // Returns the highest timestamp of the committed records in the files and the cache, or -1 if there are
  // none.
  [[nodiscard]] WallMs max_timestamp(const Partition& partition) const;

 private:
  static std::uint64_t let_go(EntryRecord& record);
  [[nodiscard]] std::uint64_t find(const Partition& partition, Offset offset) const;
  [[nodiscard]] std::uint64_t oldest_served(const Partition& partition, Offset from) const;
  [[nodiscard]] bool committed(const Partition& partition, std::uint64_t serial) const {
    return serial != kNoEntry && ring_.entry(serial).last_offset < partition.high_watermark();
  }

  FrameRing& ring_;
};

}  // namespace esc::replica
