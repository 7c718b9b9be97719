// Compacts the partitions of a Raft group's compacted topics, one at a time.
//
// Each replica compacts independently, without Raft log entries. The work is split into slices of one read
// each, with pauses that enforce `compaction_bytes_per_second`. Compaction is canceled and suspended while a
// snapshot is fetched or served, because a snapshot requires the files to match a checkpoint.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <cstddef>
#include <map>
#include <memory>

#include "esc/replica/partition.h"

namespace esc::replica {

struct RaftGroupState;
class Checkpointer;
class Snapshots;
class SnapshotSource;

class Compactor {
 public:
  Compactor(RaftGroupState& group, Checkpointer& checkpointer, const Snapshots& snapshots,
            const std::unique_ptr<SnapshotSource>& source)
      : group_(group), checkpointer_(checkpointer), snapshots_(snapshots), source_(source) {}

  std::uint32_t do_work(Nanos now);
  // Returns the latest time at which do_work() must be called again.
  [[nodiscard]] Nanos next_deadline() const;
  [[nodiscard]] bool idle() const { return partition_ == nullptr; }

 private:
  [[nodiscard]] bool may_run() const;
  [[nodiscard]] bool has_lease() const;
  // Returns true if the rules of the running pass are still those of the topic.
  [[nodiscard]] bool still_wanted() const;
  std::uint32_t look_around(Nanos now);
  [[nodiscard]] bool due(const Partition& partition, Nanos now, WallMs wall_ms);
  void begin(Partition& partition);
  void on_slice(std::uint64_t bytes);
  void on_done(Errc code);

  RaftGroupState& group_;
  Checkpointer& checkpointer_;
  const Snapshots& snapshots_;
  const std::unique_ptr<SnapshotSource>& source_;  // null during recovery and on a standalone node
  Partition* partition_ = nullptr;                 // being compacted
  store::CompactOp op_;
  Nanos started_ = 0;
  Nanos resume_at_ = 0;
  bool paused_ = false;
  Nanos next_look_ = 0;
  std::size_t cursor_ = 0;
  // The conditions for compacting a partition again.
  struct Wait {
    Nanos until = 0;  // retry time after a failure
    // The next pass waits until Checkpointer::saved_rewrites() reaches this value, because only a checkpoint
    // frees the files that the previous pass replaced.
    std::uint64_t rewrites = 0;
  };
  std::map<PartitionId, Wait> waits_;
};

}  // namespace esc::replica
