// The state that a Raft group's partitions derive from committed batches: event ids (record deduplication
// keys), idempotent producers, transactions and leader epochs.
//
// The state is identical on all replicas at the same Raft index. Checkpoints save it, and replaying an entry
// that it already reflects has no effect.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <string>

#include "../log/checkpoint_format.h"
#include "../transactions/branches.h"
#include "event_ids.h"
#include "producers.h"

namespace esc::replica {

class DerivedState {
 public:
  DerivedState(const RaftGroupContext& context, const PartitionSet& partitions, const TailCache& tail_cache)
      : context_(context),
        partitions_(partitions),
        ids_(context, partitions),
        producers_(context),
        branches_(context, partitions, tail_cache) {}

  [[nodiscard]] EventIds& ids() { return ids_; }
  [[nodiscard]] const EventIds& ids() const { return ids_; }
  [[nodiscard]] Producers& producers() { return producers_; }
  [[nodiscard]] const Producers& producers() const { return producers_; }
  [[nodiscard]] Branches& branches() { return branches_; }

  // remember_batch() applies a committed `batch` entry, and remember_sequence() applies a committed
  // `sequence` entry. Call them in log order. Errc::unsupported means that an incompatible build wrote the
  // entry.
  [[nodiscard]] Status remember_batch(const EntryRecord& record);
  void remember_sequence(const EntryRecord& record);
  void remember_mark(const EntryRecord& record);
  // Discards the state of uncommitted entries.
  void lose_leadership();

  // Saves the partition's state, except for the producers and aborted transactions, which StateSaver stores
  // separately. `out.state` must list the checkpoint's segments. Queues new event ids for writing, and adds
  // obsolete event id files to `forgotten`.
  void save(Partition& partition, CheckpointPartition& out, std::vector<ForgottenIds>& forgotten);
  // Replaces the state with the state saved in the checkpoint. The partitions that the checkpoint lists must
  // already exist. `path` appears only in error messages.
  [[nodiscard]] Status load(const Checkpoint& checkpoint, const std::string& path);

 private:
  [[nodiscard]] Status load(Partition& partition, const CheckpointPartition& record, const std::string& path);

  const RaftGroupContext& context_;
  const PartitionSet& partitions_;
  EventIds ids_;
  Producers producers_;
  Branches branches_;
};

// Extracts the deduplication window from CheckpointPartition::memory. Returns nullopt if it is absent or
// malformed.
[[nodiscard]] std::optional<ByteView> event_ids_section(ByteView memory);
// Extracts PartitionTransactions::forgotten_until from CheckpointPartition::memory. Aborted transactions
// before that offset are no longer listed, because compaction removed their records.
[[nodiscard]] Offset aborted_forgotten_until(ByteView memory);

}  // namespace esc::replica
