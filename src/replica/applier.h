// Applies committed Raft log entries in order. Applying a batch makes it visible to consumers. Other entries
// hold commands. Some commands create or delete partitions. Others update what a partition stores about
// producers, event ids and transactions. The rest belong to a StateMachine, such as the catalog.
//
// A snapshot fetch writes batches directly to the partitions' segment files. Applying entries would write to
// the same files, so entries that are committed during the fetch are applied after it ends. A `split` entry
// defers the later entries in the same way (splitter.h).
//
// Threading: the Raft group's CPU core.
#pragma once

#include "esc/replica/frame_ring.h"
#include "raft_group_context.h"

namespace esc::replica {

struct RaftGroupParts;

class Applier {
 public:
  explicit Applier(RaftGroupParts& parts) : parts_(parts) {}

  // Returns the serial number of the entry that will be committed next. The in-memory buffer of recent
  // entries (FrameRing) assigns these numbers. Unlike Raft indexes, they start over when the process
  // restarts.
  [[nodiscard]] std::uint64_t next_serial() const { return next_serial_; }
  // Returns the highest feature level that the Raft group's first leader supported, or 1 if it is unknown.
  [[nodiscard]] FeatureLevel begun_at() const { return begun_at_; }

  void advance(Index index);
  // Applies the entries that were committed during a snapshot fetch or a split.
  void apply_deferred();
  // Returns the commit index up to which entries are deferred, or 0.
  [[nodiscard]] Index deferred() const { return held_commit_; }
  // Counts the `split` entry at which advance() has stopped as applied.
  void pass_split();

  void adopt_level(FeatureLevel level, WallMs at_ms);
  void create_partition(const PartitionIdentity& identity);
  // See PartitionSet::remove().
  void delete_partition(PartitionId id, std::optional<Index> at);

 private:
  void report_applied(Index index);
  void apply_change(std::uint64_t serial);
  void commit_batch(std::uint64_t serial);
  [[nodiscard]] Status take_offsets(std::uint64_t serial);
  void commit_branch(const EntryRecord& record);
  void create_partition(Index index, PartitionId id, ByteView body);
  void move_log_start(PartitionId id, ByteView body);
  void set_rolling(PartitionId id, ByteView body);

  RaftGroupParts& parts_;
  Index held_commit_{0};
  std::uint64_t next_serial_ = 0;
  FeatureLevel begun_at_ = kFeatureLevelFirst;
};

}  // namespace esc::replica
