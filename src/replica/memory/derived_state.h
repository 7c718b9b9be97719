// What the partitions of a group remember beside their records: event ids, idempotent producers,
// transactions, and where leader epochs begin. Private to the group.
//
// Every member has the same after the same entry. Checkpoints save it, so entries that a checkpoint covers
// change nothing when they are replayed.
//
// Threading: the group's core.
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

  // A committed entry of kind `batch`, or `sequence`, in log order. unsupported: another build wrote it.
  [[nodiscard]] Status remember_batch(const EntryRecord& record);
  void remember_sequence(const EntryRecord& record);
  // What was appended and is not committed.
  void lose_leadership();

  // As of `commit`, for a checkpoint with the segments in `out.state`. It hands new event ids to their files,
  // and adds the files that the checkpoint no longer names to `forgotten`.
  void save(Partition& partition, Index commit, CheckpointPartition& out,
            std::vector<ForgottenIds>& forgotten);
  // The same without producers and aborted transactions, which have state records of their own.
  void save_for_state_records(Partition& partition, CheckpointPartition& out,
                              std::vector<ForgottenIds>& forgotten) {
    save_sections(partition, out, forgotten, false);
  }
  // Replaces what all partitions remember; those that the checkpoint names are there. `path` is for the
  // message.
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

// Of what a checkpoint says that a partition remembers: the state of its window of event ids. Nothing when
// there is none, or the bytes make no sense.
[[nodiscard]] std::optional<ByteView> event_ids_section(ByteView memory);
// Likewise: PartitionTransactions::forgotten_until.
[[nodiscard]] Offset aborted_forgotten_until(ByteView memory);

}  // namespace esc::replica
