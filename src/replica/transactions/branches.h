// The committed state of a Raft group's transaction branches. A branch consists of the records and consumer
// offsets that one transaction writes to one Raft group. One Raft log entry begins it, and another ends it.
// Each coordinator numbers its `end` messages, so that a delayed duplicate cannot end a later branch.
//
// The state is identical on all replicas at the same Raft index. Replaying entries that a checkpoint covers
// has no effect.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <map>
#include <optional>
#include <vector>

#include "../log/checkpoint_format.h"
#include "../partitions/partition_set.h"
#include "../partitions/tail_cache.h"
#include "../raft_group_context.h"
#include "esc/wire/record_batch.h"

namespace esc::replica {

// The body of an entry of kind `branch`: docs/formats/transactions.md.
struct BranchEntry {
  bool begins = false;
  txn::Writer writer;
  // If `begins` is set, the number of the coordinator's last `end` in the Raft log. Otherwise the number of
  // this `end`, or 0 if the coordinator does not know the transaction.
  std::uint64_t number = 0;
  txn::Verdict verdict = txn::Verdict::none;  // none if the `end` matched no branch
  static void describe(auto& fields, auto& self) {
    fields(self.begins, self.writer, self.number, self.verdict);
  }
};

struct Branch {
  txn::Writer writer;
  std::uint64_t after = 0;  // only an `end` with a higher number ends this branch
  Index begun;
  static void describe(auto& fields, auto& self) { fields(self.writer, self.after, self.begun); }
};

class Branches {
 public:
  Branches(const RaftGroupContext& context, const PartitionSet& partitions, const TailCache& tail_cache)
      : context_(context), partitions_(partitions), tail_cache_(tail_cache) {}

  // These apply committed entries in log order. The batch must be transactional (attribute 0x10) and not yet
  // applied. The first overload returns its transaction, or null for a marker.
  OpenTransaction* remember(Partition& partition, const wire::BatchView& batch);
  void remember(Index index, WallMs timestamp, const BranchEntry& entry);
  // Wakes read_committed fetches if the last stable offset has advanced beyond `before`.
  void notify_stable(Partition& partition, Offset before) const;

  [[nodiscard]] const std::map<std::int64_t, Branch>& open() const { return open_; }  // by producer
  // Returns the number of each coordinator's last `end`.
  [[nodiscard]] const std::map<RaftGroupId, std::uint64_t>& ends() const { return ends_; }
  // Returns the number of aborted transactions in all partitions.
  [[nodiscard]] std::size_t aborted() const { return aborted_; }

  // Drops the aborted transactions that have no records in `saved`, the segments of the upcoming checkpoint.
  void forget_aborted(Partition& partition, const store::PartitionState& saved);
  void forget(const Partition& deleted) { aborted_ -= deleted.memory().transactions.aborted.size(); }
  // Appends the state to `out`. Writes nothing if the Raft group has never had a transaction.
  void save(std::vector<std::byte>& out) const;
  // Restores the state. The partitions' derived state must be loaded first.
  [[nodiscard]] bool load(ByteView state);

 private:
  void end_in(Partition& partition, std::int64_t producer, txn::Verdict verdict, WallMs timestamp) const;

  const RaftGroupContext& context_;
  const PartitionSet& partitions_;
  const TailCache& tail_cache_;
  Index through_{0};
  std::map<std::int64_t, Branch> open_;
  std::map<RaftGroupId, std::uint64_t> ends_;
  // The partitions in which each producer has undecided records. This is derived from the partitions instead
  // of `open_`, because a partition created during a checkpoint lags behind `through_` on replay.
  std::map<std::int64_t, std::vector<PartitionId>> undecided_;
  std::size_t aborted_ = 0;
};

}  // namespace esc::replica
