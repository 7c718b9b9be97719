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
        producers_(context.options.id),
        branches_(context, partitions, tail_cache) {}

  [[nodiscard]] EventIds& ids() { return ids_; }
  [[nodiscard]] const EventIds& ids() const { return ids_; }
  [[nodiscard]] Producers& producers() { return producers_; }
  [[nodiscard]] const Producers& producers() const { return producers_; }
  [[nodiscard]] Branches& branches() { return branches_; }

  // These apply a committed `batch` or `sequence` entry, in log order. The error unsupported means that an
  // incompatible build wrote the entry.
  [[nodiscard]] Status remember_batch(const EntryRecord& record);
  void remember_sequence(const EntryRecord& record);
  // Discards the state of uncommitted entries.
  void lose_leadership();

  // Saves the partition's state as of `commit`. `out.state` must list the checkpoint's segments. Queues new
  // event ids for writing, and adds obsolete event id files to `forgotten`.
  void save(Partition& partition, Index commit, CheckpointPartition& out,
            std::vector<ForgottenIds>& forgotten);
  // Like save(), but omits producers and aborted transactions, which have their own state records.
  void save_for_state_records(Partition& partition, CheckpointPartition& out,
                              std::vector<ForgottenIds>& forgotten) {
    save_sections(partition, out, forgotten, false);
  }
  // Replaces the state with that of the checkpoint, whose partitions must exist. `path` appears only in error
  // messages.
  [[nodiscard]] Status load(const Checkpoint& checkpoint, const std::string& path);

 private:
  void save_sections(Partition& partition, CheckpointPartition& out, std::vector<ForgottenIds>& forgotten,
                     bool with_aborted);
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
// Extracts PartitionTransactions::forgotten_until from CheckpointPartition::memory.
[[nodiscard]] Offset aborted_forgotten_until(ByteView memory);

}  // namespace esc::replica
