// The counters of one Raft group since startup. Threading: the Raft group's CPU core.
#pragma once

#include <cstdint>

#include "esc/base/units.h"

namespace esc::replica {

struct CompactionStats {
  std::uint64_t passes = 0;
  std::uint64_t segments = 0;
  std::uint64_t bytes_before = 0;
  std::uint64_t bytes_after = 0;
  std::uint64_t records_removed = 0;
  std::uint64_t nanos = 0;
};

struct RaftGroupStats {
  std::uint64_t batches_appended = 0;
  std::uint64_t bytes_appended = 0;
  std::uint64_t frames_written = 0;
  std::uint64_t commits = 0;
  std::uint64_t busy_rejections = 0;
  std::uint64_t segment_writes = 0;
  std::uint64_t appends_dropped = 0;  // AppendEntries messages dropped because the frame ring was full
  std::uint64_t checkpoints = 0;
  std::uint64_t duplicate_batches = 0;  // retried batches of idempotent producers
  std::uint64_t sequence_errors = 0;    // batches rejected for a sequence gap or a stale epoch
  std::uint64_t event_ids_looked_up = 0;
  std::uint64_t event_ids_seen_before = 0;  // records dropped as duplicates
  Nanos last_checkpoint_duration = 0;
  CompactionStats compaction;
  // How often the local wall clock has diverged from the Raft group's expiry clock (raft_group_clock.h).
  std::uint64_t clock_differences = 0;
  std::uint32_t damage_found = 0;  // reads that failed a checksum
  std::uint32_t quarantined = 0;   // quarantined directories found at startup
};

// Deduplication statistics, summed over all partitions.
struct EventIdStats {
  std::uint64_t ids = 0;  // event ids currently tracked
  std::uint64_t memory_bytes = 0;
  std::uint64_t expired = 0;  // ids removed at the end of the deduplication window
  std::uint64_t file_reads = 0;
};

}  // namespace esc::replica
