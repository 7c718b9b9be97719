// The committed state of a Raft group's transaction branches. A branch consists of the records and consumer
// offsets that one transaction writes to one Raft group. One Raft log entry begins it, and another ends it. A
// transaction coordinator sends its decision to commit or abort in an `end` message. Each decision has a
// sequence number, so that a delayed duplicate cannot end a later branch.
//
// The state is identical on all replicas at the same Raft index. Replaying entries that a checkpoint covers
// has no effect.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <map>
#include <vector>

#include "../log/checkpoint_format.h"
#include "../partitions/partition_set.h"
#include "../partitions/tail_cache.h"
#include "../raft_group_context.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {

// The body of an entry of kind `branch`: docs/formats/transactions.md.
struct BranchEntry {
  bool begins = false;  // true if the entry begins a branch, false if it records a decision
  txn::Writer writer;
  // The sequence number of an `end` message from the writer's coordinator.
  //
  // An entry that begins a branch stores the highest number received so far, which becomes Branch::after. An
  // entry that records an `end` message stores the number of that message. An entry that aborts a branch
  // because the coordinator rejected the branch stores 0.
  std::uint64_t number = 0;
  txn::Verdict verdict = txn::Verdict::none;  // none if the `end` matched no branch
  static void describe(auto& fields, auto& self) {
    fields(self.begins, self.writer, self.number, self.verdict);
  }
};

struct Branch {
  txn::Writer writer;
  // Only an `end` message whose sequence number is greater than this value can end the branch.
  std::uint64_t after = 0;
  Index begun;  // index of the Raft log entry that began the branch
  static void describe(auto& fields, auto& self) { fields(self.writer, self.after, self.begun); }
};

class Branches {
 public:
  Branches(const RaftGroupContext& context, const PartitionSet& partitions, const TailCache& tail_cache)
      : context_(context), partitions_(partitions), tail_cache_(tail_cache) {}

  // Applies a committed transactional batch. Call it once per batch, in log order. Returns the open
  // transaction to which the batch belongs, or null if the batch is an abort marker.
  OpenTransaction* remember(Partition& partition, const wire::BatchView& batch);
  // Applies a committed entry that begins or ends a branch. Call it in log order.
  void remember(Index index, WallMs timestamp, const BranchEntry& entry);
  // Wakes read_committed fetches if the last stable offset has advanced beyond `before`.
  void notify_stable(Partition& partition, Offset before) const;

  [[nodiscard]] const std::map<std::int64_t, Branch>& open() const { return open_; }  // by producer
  // Returns the sequence number of the last `end` message from each coordinator, keyed by the coordinator's
  // Raft group.
  [[nodiscard]] const std::map<RaftGroupId, std::uint64_t>& ends() const { return ends_; }
  // Returns true if ends() is at least as new as every open branch.
  [[nodiscard]] bool is_consistent() const;

  // Stops tracking the aborted transactions whose records have been deleted or removed by compaction. `saved`
  // is the partition state that the upcoming checkpoint will store.
  void forget_aborted(Partition& partition, const store::PartitionState& saved);
  // Appends the state to `out`. Writes nothing if the Raft group has never had a transaction.
  void save(std::vector<std::byte>& out) const;
  // Restores the state. The partitions' derived state must be loaded first.
  [[nodiscard]] bool load(ByteView state);

 private:
  void end_in(Partition& partition, std::int64_t producer, txn::Verdict verdict, WallMs timestamp) const;

  const RaftGroupContext& context_;
  const PartitionSet& partitions_;
  const TailCache& tail_cache_;
  Index through_{0};  // index of the last `branch` entry that open_ and ends_ reflect
  std::map<std::int64_t, Branch> open_;
  std::map<RaftGroupId, std::uint64_t> ends_;
  // Maps each producer id to the partitions in which its records are neither committed nor aborted yet.
  //
  // This map is maintained independently of `open_`. A checkpoint omits partitions that were created while it
  // was in progress, so recovery rebuilds them by replaying the WAL. The replay must end their transactions
  // even if the checkpoint's copy of `open_` no longer lists those branches.
  std::map<std::int64_t, std::vector<PartitionId>> undecided_;
};

}  // namespace esc::replica
