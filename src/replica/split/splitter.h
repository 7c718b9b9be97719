// Splits the local replica (docs/decisions/0069-raft-group-splits.md). The phases are:
//
//   prepared      the node has the child's WAL, and tells the leader
//   proposed      the leader has appended `split`, and appends nothing more for the child's partitions
//   draining      the entries before `split` are applied, and their batches reach the segment files
//   checkpoint    a checkpoint at exactly that entry saves the state of both Raft groups
//   pending       the parent continues, but keeps that checkpoint until create_child() has used it
//
// No later entry is applied while the replica drains and writes the checkpoint. The state is therefore the
// same on every replica, and a recovery that meets the entry finds room in the ring for all that follow.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <map>
#include <optional>
#include <span>

#include "../log/checkpoint_format.h"
#include "esc/replica/child_replica.h"

namespace esc::replica {

struct RaftGroupParts;

class Splitter {
 public:
  explicit Splitter(RaftGroupParts& parts) : parts_(parts) {}

  // --- the parent; see the functions of RaftGroup ---

  void prepare(RaftGroupId child);
  // Handles kSplitPrepared.
  void on_prepared(NodeId from, RaftGroupId child) { prepared_at_[from] = child; }
  [[nodiscard]] bool propose(RaftGroupId child, std::span<const PartitionId> partitions);
  void lose_leadership();

  // Called when the next entry to apply is a `split`.
  void begin();
  [[nodiscard]] std::optional<ChildOrigin> pending_child() const;
  void child_created();

  // Returns true if a split is being applied or its child is pending.
  [[nodiscard]] bool busy() const;
  // Returns true if the newest checkpoint must not be replaced.
  [[nodiscard]] bool keeps_checkpoint() const;

  // Returns true if the snapshot must wait, because it would skip a split that the Raft log has. This node
  // may be part of the majority that stores the child's records.
  [[nodiscard]] bool precedes(const Checkpoint& snapshot);
  // Adopts the lineage of a snapshot that is being installed.
  void install(const Checkpoint& snapshot);

  // --- the child ---

  void campaign();
  [[nodiscard]] bool origin_settled() const;

  std::uint32_t do_work(Nanos now);
  // Returns the latest time at which do_work() must be called again.
  [[nodiscard]] Nanos next_deadline() const;

 private:
  [[nodiscard]] bool majority_prepared(RaftGroupId child) const;
  [[nodiscard]] bool is_drained() const;
  void apply();
  [[nodiscard]] bool is_voter_of_split() const;
  void resume();

  RaftGroupParts& parts_;
  RaftGroupId prepared_;                       // the child for which this node has prepared
  std::map<NodeId, RaftGroupId> prepared_at_;  // the same, as other members have reported it
  RaftGroupId proposed_;                       // the child that this leader has proposed
  bool draining_ = false;
  Nanos began_at_ = 0;
  Nanos campaign_until_ = 0;
  Nanos next_step_ = 0;
};

}  // namespace esc::replica
