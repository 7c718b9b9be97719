// The state of one idempotent producer in one partition, and the sequence check for its batches.
//
// A producer has an id and an epoch. The sequence numbers of its records are consecutive per partition and
// wrap from 2147483647 to 0. The state keeps the last five batches, because a client may have five requests
// in flight and retries them if a response is lost. Sources: KIP-98, KIP-360, Kafka's ProducerStateManager
// and ProducerAppendInfo.
//
// Threading: the Raft group's CPU core; no I/O or allocation.
#pragma once

#include <cstdint>

#include "esc/base/fixed_vector.h"
#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/base/units.h"

namespace esc::replica {

inline constexpr std::size_t kProducerBatchesMax = 5;
inline constexpr std::int32_t kSequenceMask = 0x7fffffff;

// The sequence numbers, offsets and Raft log position of a batch.
struct SequencedBatch {
  std::int32_t first_sequence = 0;
  std::int32_t last_sequence = 0;
  Offset base_offset;
  Offset last_offset;
  WallMs time = 0;  // timestamp of the Raft log entry
  Index index;
  bool operator==(const SequencedBatch&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.first_sequence, self.last_sequence, self.base_offset, self.last_offset, self.time,
           self.index);
  }
};

struct ProducerKey {
  PartitionId partition;
  std::int64_t producer = -1;
  bool operator==(const ProducerKey&) const = default;
};

// One idempotent batch as it is appended or committed.
struct ProducerBatch {
  ProducerKey key;
  std::int16_t epoch = -1;
  bool time_in_doubt = false;  // the batch expires no other producer (logfmt::kEntryTimeInDoubt)
  SequencedBatch batch;
};

struct ProducerState {
  std::int16_t epoch = -1;
  bool idle = false;  // see ProducerMap::mark_idle(); local to this process
  // The producer's last batches, oldest first. A state stored in a ProducerMap has at least one.
  FixedVector<SequencedBatch, kProducerBatchesMax> batches;
  std::uint64_t serial = 0;  // LRU counter assigned by ProducerMap; local to this process
};

// Returns the last sequence number of a batch of `count` records.
[[nodiscard]] constexpr std::int32_t last_sequence(std::int32_t first, std::int64_t count) {
  return static_cast<std::int32_t>((std::int64_t{first} + count - 1) & kSequenceMask);
}

// The result of a sequence check. `code` is one of:
//   ok              The batch is next in sequence, or the producer is unknown.
//   already_exists  The batch is a retry of `original`.
//   stale_epoch     The producer has been fenced.
//   out_of_order    There is a gap, or a new epoch does not start at 0.
struct ProducerVerdict {
  Errc code = Errc::ok;
  const SequencedBatch* original = nullptr;
};
[[nodiscard]] ProducerVerdict evaluate(const ProducerState* known, const ProducerBatch& next);

// Adds an appended batch to the state without checking its sequence.
void advance(ProducerState& state, const ProducerBatch& next);

}  // namespace esc::replica
