// What the committed log says of the transactions that write in a group. A transaction's *share* is its
// records in the group's partitions and its offsets in the group's consumer groups: one entry begins it, one
// ends it. Private to the group.
//
// Every member has the same after the same entry; entries that a checkpoint covers change nothing.
//
// Threading: the group's core.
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
  // Begins: the last end of the writer's coordinator that the log has. Else the number of this end; 0: the
  // coordinator knows no such transaction.
  std::uint64_t number = 0;
  txn::Verdict verdict = txn::Verdict::none;  // none: the end has found no share
  static void describe(auto& fields, auto& self) {
    fields(self.begins, self.writer, self.number, self.verdict);
  }
};

struct Branch {
  txn::Writer writer;
  std::uint64_t after = 0;  // only a later end ends it
  Index begun;
  static void describe(auto& fields, auto& self) { fields(self.writer, self.after, self.begun); }
};

class Branches {
 public:
  Branches(const RaftGroupContext& context, const PartitionSet& partitions, const TailCache& tail_cache)
      : context_(context), partitions_(partitions), tail_cache_(tail_cache) {}

  // Committed entries, in their order. A batch has attribute 0x10, and is new to its partition's memory; the
  // result is its transaction, or null for a marker.
  OpenTransaction* remember(Partition& partition, const wire::BatchView& batch);
  void remember(Index index, WallMs timestamp, const BranchEntry& entry);
  // Wakes who waits for the last stable offset, which was `before`.
  void notify_stable(Partition& partition, Offset before) const;

  [[nodiscard]] const std::map<std::int64_t, Branch>& open() const { return open_; }  // by producer
  // The number of the last end of each coordinator.
  [[nodiscard]] const std::map<RaftGroupId, std::uint64_t>& ends() const { return ends_; }
  // The number of aborted transactions in all partitions.
  [[nodiscard]] std::size_t aborted() const { return aborted_; }

  // Before a checkpoint with these segments: forgets the aborted transactions that have no records in them.
  void forget_aborted(Partition& partition, const store::PartitionState& saved);
  void forget(const Partition& deleted) { aborted_ -= deleted.memory().transactions.aborted.size(); }
  // Nothing while no transaction has written here.
  void save(std::vector<std::byte>& out) const;
  // After the partitions have their memory.
  [[nodiscard]] bool load(ByteView state);

 private:
  void end_in(Partition& partition, std::int64_t producer, txn::Verdict verdict, WallMs timestamp) const;

  const RaftGroupContext& context_;
  const PartitionSet& partitions_;
  const TailCache& tail_cache_;
  Index through_{0};
  std::map<std::int64_t, Branch> open_;
  std::map<RaftGroupId, std::uint64_t> ends_;
  // Where a producer's undecided records are. A partition that came while a checkpoint was written is behind
  // `through_` when the log is replayed, so this follows the partitions, not `open_`.
  std::map<std::int64_t, std::vector<PartitionId>> undecided_;
  std::size_t aborted_ = 0;
};

}  // namespace esc::replica
