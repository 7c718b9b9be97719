// Carries out the committed entries of a group's log, in their order: batches become visible to readers,
// commands change the set of partitions, what they remember, and the state of the floors above. Private to
// the group.
//
// While a snapshot is being fetched the files are ahead of the log, and commits wait for its end.
//
// Threading: the group's core.
#pragma once

#include "esc/replica/frame_ring.h"
#include "raft_group_context.h"

namespace esc::replica {

struct RaftGroupParts;

class StateMachine {
 public:
  explicit StateMachine(RaftGroupParts& parts) : parts_(parts) {}

  // The first entry of the ring that is not committed.
  [[nodiscard]] std::uint64_t next_serial() const { return next_serial_; }
  // What the release that began the log could do; 1 when that is not known (any more).
  [[nodiscard]] FeatureLevel begun_at() const { return begun_at_; }

  void advance(Index index);
  // What was committed while a snapshot was fetched.
  void go_on();

  void adopt_level(FeatureLevel level, WallMs at_ms);
  void create_partition(const PartitionIdentity& identity);
  // `at`: the files go once a checkpoint covers this entry.
  void delete_partition(PartitionId id, Index at);

 private:
  void apply_change(std::uint64_t serial);
  void commit_batch(std::uint64_t serial);
  [[nodiscard]] Status take_offsets(std::uint64_t serial);
  void commit_branch(const EntryRecord& record);
  void create_partition(Index index, PartitionId id, ByteView body);
  void move_log_start(PartitionId id, ByteView body);
  void set_rolling(PartitionId id, ByteView body);

  RaftGroupParts& parts_;
  Index held_commit_{0};  // committed while a snapshot is being fetched
  std::uint64_t next_serial_ = 0;
  FeatureLevel begun_at_ = kFeatureLevelFirst;
};

}  // namespace esc::replica
