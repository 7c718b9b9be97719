#include "tail_cache.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "esc/wire/record_batch.h"

namespace esc::replica {

void TailCache::add(Partition& partition, std::uint64_t serial) {
  EntryRecord& record = ring_.entry(serial);
  const wire::BatchView batch = *wire::BatchView::parse(ByteView(record.body, record.body_bytes));
  record.partition = &partition;
  record.base_offset = Offset(batch.base_offset());
  record.last_offset = Offset(batch.last_offset());
  record.max_timestamp = batch.max_timestamp();
  ESC_ASSERT(record.base_offset == partition.next_offset());
  partition.set_next_offset(record.last_offset.next());
  PartitionTailCache& tail = partition.tail();
  record.older = tail.newest;
  if (tail.empty()) {
    tail.oldest = serial;
  } else {
    ring_.entry(tail.newest).newer = serial;
  }
  tail.newest = serial;
}

void TailCache::leave_ring(EntryRecord& record) {
  if (record.partition == nullptr) return;
  PartitionTailCache& tail = record.partition->tail();
  tail.oldest = record.newer;
  if (record.newer == kNoEntry) {
    tail.newest = kNoEntry;
  } else {
    ring_.entry(record.newer).older = kNoEntry;
  }
}

void TailCache::take_back(std::uint64_t first) {
  for (std::uint64_t at = ring_.entry_back(); at-- > first;) {
    EntryRecord& record = ring_.entry(at);
    if (record.partition == nullptr) continue;
    Partition& partition = *record.partition;
    partition.set_next_offset(record.base_offset);
    partition.tail().newest = record.older;
    if (record.older == kNoEntry) {
      partition.tail().oldest = kNoEntry;
    } else {
      ring_.entry(record.older).newer = kNoEntry;
    }
    let_go(record);
  }
}

void TailCache::dissolve_all(const std::vector<Partition*>& partitions) {
  for (std::uint64_t at = ring_.entry_front(); at < ring_.entry_back(); ++at) let_go(ring_.entry(at));
  for (Partition* partition : partitions) partition->tail() = {};
}

// Unlinks the entry and returns the serial number of its partition's next entry.
std::uint64_t TailCache::let_go(EntryRecord& record) {
  record.partition = nullptr;
  record.older = kNoEntry;
  return std::exchange(record.newer, kNoEntry);
}

bool TailCache::has(const Partition& partition, Offset offset) const {
  // The cache may still hold records that compaction has removed, and must not serve them.
  return !partition.tail().empty() && offset >= ring_.entry(partition.tail().oldest).base_offset &&
         offset >= partition.log().compacted_until();
}

const EntryRecord& TailCache::entry_of(const Partition& partition, Offset offset) const {
  return ring_.entry(find(partition, offset));
}

// Consumers are mostly near the end, so the walk starts at the closer end.
std::uint64_t TailCache::find(const Partition& partition, Offset offset) const {
  const EntryRecord& oldest = ring_.entry(partition.tail().oldest);
  const EntryRecord& newest = ring_.entry(partition.tail().newest);
  if (offset - oldest.base_offset < newest.last_offset - offset) {
    std::uint64_t at = partition.tail().oldest;
    while (ring_.entry(at).last_offset < offset) at = ring_.entry(at).newer;
    return at;
  }
  std::uint64_t at = partition.tail().newest;
  while (ring_.entry(at).base_offset > offset) at = ring_.entry(at).older;
  return at;
}

TailCacheRead TailCache::read(const Partition& partition, Offset offset, ByteSpan into, Offset until) const {
  TailCacheRead read;
  read.next = offset;
  if (offset >= partition.high_watermark() || !has(partition, offset)) return read;
  for (std::uint64_t at = find(partition, offset); committed(partition, at);) {
    const EntryRecord& record = ring_.entry(at);
    if (record.base_offset >= until) break;
    if (read.needed == 0) read.needed = record.body_bytes;
    if (read.bytes + record.body_bytes > into.size()) break;
    std::memcpy(into.data() + read.bytes, record.body, record.body_bytes);
    read.bytes += record.body_bytes;
    read.next = record.last_offset.next();
    at = record.newer;
  }
  return read;
}

std::uint64_t TailCache::bytes_from(const Partition& partition, Offset offset, std::uint64_t limit,
                                    Offset until) const {
  if (offset >= partition.high_watermark() || !has(partition, offset)) return 0;
  std::uint64_t bytes = 0;
  for (std::uint64_t at = find(partition, offset);
       committed(partition, at) && bytes < limit && ring_.entry(at).base_offset < until;
       at = ring_.entry(at).newer)
    bytes += ring_.entry(at).body_bytes;
  return bytes;
}

const EntryRecord* TailCache::at_time(const Partition& partition, WallMs timestamp, Offset from) const {
  for (std::uint64_t at = oldest_served(partition, from); committed(partition, at);
       at = ring_.entry(at).newer) {
    if (ring_.entry(at).max_timestamp >= timestamp) return &ring_.entry(at);
  }
  return nullptr;
}

WallMs TailCache::max_timestamp(const Partition& partition) const {
  WallMs newest = partition.log().max_timestamp();
  for (std::uint64_t at = oldest_served(partition, Offset(0)); committed(partition, at);
       at = ring_.entry(at).newer)
    newest = std::max(newest, ring_.entry(at).max_timestamp);
  return newest;
}

// Returns the oldest entry that has records at or after `from` that are neither deleted nor compacted.
std::uint64_t TailCache::oldest_served(const Partition& partition, Offset from) const {
  from = std::max({from, partition.log_start_offset(), partition.log().compacted_until()});
  std::uint64_t at = partition.tail().oldest;
  while (at != kNoEntry && ring_.entry(at).last_offset < from) at = ring_.entry(at).newer;
  return at;
}

}  // namespace esc::replica
