// Deduplicates a Raft group's records by event id, a key supplied by the client. The leader drops duplicates
// before appending. Every replica tracks the committed ids and stores them in files.
//
// Threading: the Raft group's CPU core. Memory: one dedup::Window per partition.
#pragma once

#include <string>
#include <vector>

#include "../partitions/partition_set.h"
#include "../raft_group_context.h"
#include "deduper.h"

namespace esc::replica {

// Identifies one event id file, usually so that the file can be removed. A partition's deduplication window
// is divided into time slices, called generations, and each has one file.
struct ForgottenIds {
  PartitionId partition;
  std::uint64_t generation = 0;
  bool operator==(const ForgottenIds&) const = default;
};

class EventIds {
 public:
  EventIds(const RaftGroupContext& context, const PartitionSet& partitions);

  // --- leader only ---

  // Removes duplicates from the batch and marks the remaining ids as pending. See
  // Deduper::remove_duplicates() for errors.
  [[nodiscard]] std::expected<DeduplicatedBatch, Errc> remove_duplicates(Partition& partition, ByteView batch,
                                                                         const BatchIds& ids);
  // Undoes remove_duplicates() after a failed append.
  void take_back(Partition& partition, const BatchIds& ids);
  // Returns the body size of a Raft log entry that holds a batch of `batch_bytes` and its event ids. These
  // are the ids that the last remove_duplicates() kept. write() stores them in the entry.
  [[nodiscard]] std::size_t body_bytes(std::size_t batch_bytes) const;
  void write(EntryRecord& record, const DeduplicatedBatch& sifted, const dedup::Limits& limits) const;
  [[nodiscard]] std::span<const dedup::Id> kept() const { return deduper_.kept(); }
  // These two take the place of remove_duplicates() and write() for a batch that a mirror has copied. The
  // source has already removed the duplicates and enforced the limit. read_copy() returns false if the batch
  // has no id to keep.
  [[nodiscard]] bool read_copy(wire::BatchView batch, const CopiedIds& copied);
  void write_copy(Partition& partition, EntryRecord& record, ByteView batch, const dedup::Limits& limits);
  void lose_leadership();

  // --- all replicas ---

  // Adds the ids of a committed batch to the partition's deduplication window. If `open` is not null, the ids
  // are added to that open transaction instead. Fails with unsupported if the ids have an unknown format.
  [[nodiscard]] Status remember(Partition& partition, const EntryRecord& record, const wire::BatchView& batch,
                                OpenTransaction* open);
  // Discards the event ids of a deleted partition and removes their files.
  void forget_deleted_partition(Partition& partition);
  [[nodiscard]] EventIdStats stats() const;

  // --- checkpoints ------------------------------------------------------------------------------------

  // Queues the partition's unwritten ids for writing, and adds its obsolete files to `forgotten`.
  void collect(Partition& partition, std::vector<ForgottenIds>& forgotten);
  // Loads the ids that the checkpoint references, with blocking I/O. Fails with corruption if a file is
  // missing or damaged.
  [[nodiscard]] Status load_files();
  // Returns the files that are still in use.
  [[nodiscard]] std::vector<ForgottenIds> live() const;
  [[nodiscard]] IdFiles& files() { return deduper_.files(); }
  [[nodiscard]] const IdFiles& files() const { return deduper_.files(); }

 private:
  const RaftGroupContext& context_;
  const PartitionSet& partitions_;
  Deduper deduper_;
};

}  // namespace esc::replica
