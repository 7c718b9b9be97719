// Removes records with duplicate event ids (client-supplied deduplication keys) from a batch before the
// leader appends it.
//
// An id is a duplicate if it occurs in a committed record within the deduplication window (dedup::Window), in
// an uncommitted record (dedup::Pending) or earlier in the same batch. The response for a duplicate waits
// until the original commits.
//
// Threading: the Raft group's CPU core. Memory: buffers for the largest batch rewritten so far.
#pragma once

#include <memory>
#include <vector>

#include "esc/replica/partition.h"
#include "esc/wire/compression.h"
#include "esc/wire/record_batch.h"
#include "id_files.h"

namespace esc::replica {

// The result of Deduper::remove_duplicates().
struct DeduplicatedBatch {
  ByteView batch;                // the remaining records; the input itself if it had no duplicates
  std::uint32_t duplicates = 0;  // number of dropped records; `batch` is empty if all were dropped
  // If the batch's first record is a duplicate, this is the offset of its original (the earlier record with
  // the same id).
  Offset first_original{-1};
  Offset newest_original{-1};  // highest offset among the originals
};

// Only the batches of a mirror can have fewer records than offsets.
[[nodiscard]] inline bool has_gaps(wire::BatchView batch) {
  return batch.record_count() - 1 != batch.last_offset_delta();
}

class Deduper {
 public:
  Deduper(io::Disk& disk, std::string directory) : files_(disk, std::move(directory)) {}

  // Removes the duplicates from `batch` and adds the remaining ids to dedup::Pending. `next` is the offset
  // that the first remaining record will get. Call take_back() if the append fails. Returns busy while an id
  // is being read from disk (retry later), and io_error if that read failed. Returns event_ids_full if the
  // batch has a new id and the window is at its limit, which one batch may exceed.
  [[nodiscard]] std::expected<DeduplicatedBatch, Errc> remove_duplicates(Partition& partition,
                                                                         PartitionIds& ids, Offset next,
                                                                         ByteView batch,
                                                                         const BatchIds& given, WallMs now);
  void take_back(PartitionIds& ids);
  // Reads the ids of a batch that a mirror has copied into kept(). Returns false if it has none.
  [[nodiscard]] bool read_copy(wire::BatchView batch, const CopiedIds& copied);
  // Returns the offset deltas of those records, or nothing if their offsets are consecutive.
  [[nodiscard]] std::span<const std::uint32_t> deltas() const { return deltas_; }
  // Returns the event id of each remaining record. A record that has no id gets a placeholder. The span is
  // valid until the next remove_duplicates().
  [[nodiscard]] std::span<const dedup::Id> kept() const { return kept_; }

  [[nodiscard]] IdFiles& files() { return files_; }
  [[nodiscard]] const IdFiles& files() const { return files_; }

 private:
  [[nodiscard]] std::expected<bool, Errc> find_committed(PartitionId partition, const PartitionIds& ids,
                                                         const BatchIds& given, WallMs now,
                                                         DeduplicatedBatch& sifted);
  void find_pending(PartitionIds& ids, Offset next, const BatchIds& given, DeduplicatedBatch& sifted);
  [[nodiscard]] std::expected<ByteView, Errc> rewrite(ByteView batch, std::size_t records);

  IdFiles files_;
  std::unique_ptr<bool[]> drop_;
  std::size_t drop_size_ = 0;
  std::vector<dedup::Id> kept_;
  std::vector<std::uint32_t> deltas_;
  wire::PlainRecords records_;  // buffers of rewrite()
  std::vector<std::byte> plain_;
  std::vector<std::byte> out_;
};

}  // namespace esc::replica
