// The event ids of a group's partitions: what a leader drops before it appends, what every member remembers
// of what is committed, and the files that hold it. Private to the group.
//
// Threading: the group's core. Memory: see dedup::Window, of which each partition has one.
#pragma once

#include <string>
#include <vector>

#include "../partitions/partition_set.h"
#include "../raft_group_context.h"
#include "deduper.h"

namespace esc::replica {

// A slice of a partition's window whose file is no longer needed.
struct ForgottenIds {
  PartitionId partition;
  std::uint64_t generation = 0;
  bool operator==(const ForgottenIds&) const = default;
};

class EventIds {
 public:
  EventIds(const RaftGroupContext& context, const PartitionSet& partitions);

  // --- a leader's ----------------------------------------------------------------------------------

  // Takes out of the batch what was seen before; the ids of the rest become pending. Errors: Deduper::sift.
  [[nodiscard]] std::expected<DeduplicatedBatch, Errc> sift(Partition& partition, ByteView batch,
                                                            const BatchIds& ids);
  // The batch cannot be appended after all.
  void take_back(Partition& partition, const BatchIds& ids);
  // Size of an entry with a batch and the ids of what the last sift() has left; write() puts them there.
  [[nodiscard]] std::size_t body_bytes(std::size_t batch_bytes) const;
  void write(EntryRecord& record, const DeduplicatedBatch& sifted, const dedup::Limits& limits) const;
  [[nodiscard]] std::span<const dedup::Id> kept() const { return deduper_.kept(); }
  void lose_leadership();

  // --- every member's --------------------------------------------------------------------------------

  // Of a committed batch; those of an `open` transaction stay with that. unsupported: its entry holds
  // something else.
  [[nodiscard]] Status remember(Partition& partition, const EntryRecord& record, const wire::BatchView& batch,
                                OpenTransaction* open);
  void bury(Partition& partition);
  [[nodiscard]] EventIdStats stats() const;

  // --- checkpoints ------------------------------------------------------------------------------------

  // Gives the files what they lack of the state that is about to be saved, and adds those that it will not
  // name to `forgotten`.
  void collect(Partition& partition, std::vector<ForgottenIds>& forgotten);
  // Blocking: fills the windows that a checkpoint has described. corruption: a file is missing, or damaged.
  [[nodiscard]] Status load_files();
  // The files that windows need.
  [[nodiscard]] std::vector<ForgottenIds> live() const;
  [[nodiscard]] IdFiles& files() { return deduper_.files(); }
  [[nodiscard]] const IdFiles& files() const { return deduper_.files(); }

 private:
  const RaftGroupContext& context_;
  const PartitionSet& partitions_;
  Deduper deduper_;
};

}  // namespace esc::replica
