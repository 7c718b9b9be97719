// The newest batches of each partition, in the group's ring: chains of entries, from which most consumers are
// served. Private to the group.
//
// A batch in the chain holds its offsets: a leader's does from the moment it is appended, everybody else's
// when it is committed. What is committed ends at the partition's high watermark. The chain may reach back to
// what the files have, too.
//
// Threading: one core. Memory: none of its own; the links are in the ring's records.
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

  // --- the chains --------------------------------------------------------------------------------

  // The batch at `serial` of the ring takes the partition's next offsets.
  void add(Partition& partition, std::uint64_t serial);
  // The ring is about to forget the entry, which is its oldest.
  void leave_ring(EntryRecord& record);
  // No batch from this entry of the ring on holds offsets any more.
  void take_back(std::uint64_t first);
  // The partition is deleted: fn(serial) for each entry of its chain, oldest first; then it has none.
  template <class F>
  void dissolve(Partition& partition, F&& fn) {
    for (std::uint64_t at = partition.tail().oldest; at != kNoEntry;) {
      const std::uint64_t newer = let_go(ring_.entry(at));
      fn(at);
      at = newer;
    }
    partition.tail() = {};
  }
  // Readers must not walk from what was before a snapshot to what comes after it.
  void dissolve_all(const std::vector<Partition*>& partitions);

  // --- reading ------------------------------------------------------------------------------------

  // Whether `offset` (below the high watermark) can be served from here.
  [[nodiscard]] bool has(const Partition& partition, Offset offset) const;
  // The entry that contains `offset`, which is in the chain.
  [[nodiscard]] const EntryRecord& entry_of(const Partition& partition, Offset offset) const;
  // Copies whole committed batches, starting with the one that contains `offset`, while they fit `into` and
  // begin before `until`.
  [[nodiscard]] TailCacheRead read(const Partition& partition, Offset offset, ByteSpan into,
                                   Offset until = Offset(INT64_MAX)) const;
  // The bytes of those, counted up to `limit`.
  [[nodiscard]] std::uint64_t bytes_from(const Partition& partition, Offset offset, std::uint64_t limit,
                                         Offset until = Offset(INT64_MAX)) const;
  // Kafka's time lookup: the first batch that ends at or behind `from` and the log's start, with a max
  // timestamp >= `timestamp`; null when none.
  [[nodiscard]] const EntryRecord* at_time(const Partition& partition, WallMs timestamp, Offset from) const;
  // Of the committed records, in the files and here; -1 without any.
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
