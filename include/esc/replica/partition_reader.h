// Reads the committed records of one partition. The reader chooses between the tail cache and the segment
// files, and keeps a deleted partition alive until its file operations have finished.
//
// RaftGroup::reader() returns a reader, which is a pair of pointers. Do not keep it across a wait, because
// the partition may be deleted. The caller owns each operation struct and keeps it alive until `done` runs.
// `done` normally runs from the event loop, but runs inside the call if no I/O is needed.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "esc/replica/partition.h"

namespace esc::replica {

struct RaftGroupState;

struct PartitionBounds {
  Offset log_start;
  Offset last_stable;
  Offset high_watermark;
};

struct PartitionRead {
  Offset offset;            // the first batch returned contains this offset
  Offset until{INT64_MAX};  // batches that begin at or after this offset are not returned
  ByteSpan buffer;          // the destination, which read() shortens to the part that it uses
  void (*done)(PartitionRead&, Errc) = nullptr;
  void* context = nullptr;
  ByteView bytes;                       // the result: whole batches, somewhere in `buffer`
  std::uint32_t first_batch_bytes = 0;  // the required buffer size if the first batch did not fit
  // The reader uses the remaining fields while the operation is in flight.
  RaftGroupState* group = nullptr;
  store::ReadOp file;
};

// The result of a search by time. All fields are -1 if no record matches.
struct TimedOffset {
  Offset offset{-1};
  WallMs timestamp = -1;
  std::int32_t leader_epoch = -1;
};

struct TimeLookup {
  WallMs timestamp = 0;
  // One half holds a batch, and the other its decompressed records. If they do not fit, the result is the
  // batch's first offset, from which a consumer misses nothing.
  ByteSpan scratch;
  void (*done)(TimeLookup&, Errc) = nullptr;
  void* context = nullptr;
  TimedOffset found;
  // The reader uses the remaining fields while the operation is in flight.
  RaftGroupState* group = nullptr;
  Partition* partition = nullptr;
  store::TimeOp search;
};

class PartitionReader {
 public:
  PartitionReader(RaftGroupState& group, Partition* partition) : group_(&group), partition_(partition) {}

  // Returns false if the partition is unknown, deleted or split off. No other method may be called then.
  [[nodiscard]] bool exists() const { return partition_ != nullptr; }
  [[nodiscard]] PartitionBounds bounds() const {
    return {partition_->log_start_offset(), partition_->last_stable_offset(), partition_->high_watermark()};
  }
  void add_waiter(FetchWaiter& waiter) const { partition_->add_waiter(waiter); }

  // --- records; offsets must be below the high watermark ---

  // Returns true if a read at `offset` needs no I/O.
  [[nodiscard]] bool in_memory(Offset offset) const;
  // Returns the size of the batches in [from, until), and stops counting at `limit`. Returns `limit` if the
  // batches are not in memory.
  [[nodiscard]] std::uint64_t estimate_bytes(Offset from, Offset until, std::uint64_t limit) const;
  // Returns true if the batches were copied from memory, in which case `op.done` does not run.
  [[nodiscard]] bool read(PartitionRead& op) const;
  // Returns the file and position of the last failed read.
  [[nodiscard]] std::string_view last_error() const { return partition_->log().last_error(); }

  // --- timestamps ---

  // Finds the first record with at least `op.timestamp`. Fails with not_found if the partition is deleted.
  void find_time(TimeLookup& op) const;
  // Returns the highest timestamp of the committed records, or -1 if there are none.
  [[nodiscard]] WallMs max_timestamp() const;

  // --- transactions ---

  // Returns the aborted transactions that overlap `batches`, sorted by first offset. Returns nullopt if they
  // are unknown, because the batches were compacted or deleted while they were read.
  [[nodiscard]] std::optional<std::vector<AbortedTransaction>> aborted_in(ByteView batches) const;
  [[nodiscard]] bool is_aborted(wire::BatchView batch) const;
  // Returns the producer of the oldest open transaction, or -1 if none is open.
  [[nodiscard]] std::int64_t blocking_producer() const;

 private:
  RaftGroupState* group_;
  Partition* partition_;
};

}  // namespace esc::replica
