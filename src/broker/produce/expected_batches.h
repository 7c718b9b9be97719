// Decides with which batch a producer may begin in a partition that has no state for it.
//
// Such a producer does not always begin at sequence 0. Its state may have expired, its topic may have been
// created again, or it may come from another cluster. But a higher sequence can also mean that an earlier
// batch was rejected or is still on its way to another node. If the partition stored the later batch, the
// retry of the earlier one would be out of order.
//
// Clients retry from their oldest unacknowledged batch. So a sequence other than 0 is rejected at first, and
// admitted when it returns as the lowest one. A missing entry only delays a producer.
//
// Threading: the core of the partition's Raft group. Memory: about 80 bytes for each of `size_max` entries.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/wire/record_batch.h"

namespace esc::broker {

class ExpectedBatches {
 public:
  explicit ExpectedBatches(std::size_t size_max) : size_max_(size_max) {}

  // Returns true if the producer may begin with `batch`. Call it for every batch of an unknown producer, even
  // if it fails for another reason. `unseen_at` is the last time at which the client's connection rejected a
  // batch that this function did not see.
  [[nodiscard]] bool admits(PartitionId partition, wire::BatchView batch, Nanos unseen_at, Nanos now);

 private:
  struct Expected {
    std::int16_t epoch = 0;
    std::int32_t sequence = 0;
    Nanos seen_at = 0;
  };

  [[nodiscard]] bool make_room(Nanos now);

  std::size_t size_max_;
  std::map<std::pair<PartitionId, std::int64_t>, Expected> expected_;  // by partition and producer
  Nanos next_sweep_ = 0;
};

}  // namespace esc::broker
