#pragma once

#include <cstdint>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::replica {

// Where a batch has its place in the log of a leader.
struct Appended {
  Index index;
  Offset base_offset;
  // Nothing was appended: the answer is that of the original (of an idempotent producer's batch, or of the
  // first record).
  bool duplicate = false;
  std::uint32_t dropped = 0;  // records whose event ids were seen before
  WallMs append_time = -1;    // what the records were stamped with, where the topic says so
  Index branch{0};            // of a transaction: see Participant::standing
};

// An idempotent producer, as a partition remembers it.
struct ProducerInfo {
  std::int64_t id = -1;
  std::int16_t epoch = -1;
  std::int32_t last_sequence = -1;
  WallMs last_time = -1;  // of the log
  Offset open_since{-1};  // the first record of its open transaction
};

}  // namespace esc::replica
