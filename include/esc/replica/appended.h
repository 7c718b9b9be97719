#pragma once

#include <cstdint>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::replica {

// The result of RaftGroup::append_batch(): the position of the batch in the Raft log and in its partition.
struct Appended {
  Index index;
  Offset base_offset;
  // True if the whole batch was a duplicate and no record was appended. If an idempotent producer retried the
  // batch, `base_offset` is that of the original batch. If the records repeated earlier event ids
  // (deduplication keys supplied by the client), `base_offset` is the offset of the earlier copy of the first
  // record.
  bool duplicate = false;
  std::uint32_t dropped = 0;  // number of records dropped because of duplicate event ids
  WallMs append_time = -1;    // the assigned timestamp if the topic uses LogAppendTime, otherwise -1
  // The index of the entry that began the batch's transaction branch, or 0 if there is none. A branch is the
  // part of a transaction that lies in one Raft group. See Participant::branch_status().
  Index branch{0};
};

// The use of a Raft group's producer table, in pairs of producer and partition. Idle pairs do not count.
struct ProducerUse {
  std::uint32_t active = 0;
  std::uint32_t maximum = 0;
};

// The state of one idempotent producer in a partition.
struct ProducerInfo {
  std::int64_t id = -1;
  std::int16_t epoch = -1;
  std::int32_t last_sequence = -1;
  WallMs last_time = -1;  // timestamp of the Raft log entry that holds the producer's last batch
  Offset open_since{-1};  // first offset of the producer's open transaction, or -1 if there is none
};

}  // namespace esc::replica
