// Saves a Raft group's state incrementally for a checkpoint at feature level 4 and above
// (docs/decisions/0044-incremental-checkpoints.md).
//
// It saves the state as of begin(), a bounded amount per event loop iteration. Commits continue meanwhile, so
// each item is saved before it changes. Changes since the previous checkpoint are appended to the state file
// as key-value records. When the file has doubled in size, the full state is written to a new file.
//
// Threading: the Raft group's CPU core. Memory: the last saved record and segment list of each partition.
#pragma once

#include <span>
#include <vector>

#include "../memory/event_ids.h"
#include "state_file.h"
#include "state_format.h"

namespace esc::replica {

struct RaftGroupState;

class StateSaver {
 public:
  // `forgotten` receives the event id files that the saved state no longer references.
  StateSaver(RaftGroupState& group, std::vector<ForgottenIds>& forgotten);

  // Continues from the recovered checkpoint and removes other state files. Blocks.
  [[nodiscard]] Status recovered(const SavedState& state);
  // Makes the next checkpoint save the full state. This is needed after a snapshot or if the state file is
  // damaged.
  void forget_changes() { tracks_changes_ = false; }

  // Records the partition's position in the list of the upcoming checkpoint.
  void listed(PartitionId id, std::size_t position) { saved(id).position = position; }
  // Starts saving. `checkpoint.partitions[i]` must list the synced segments of `partitions[i]`. On a full
  // disk, all state goes into the checkpoint file, for which space is reserved.
  void begin(Checkpoint& checkpoint, std::span<Partition* const> partitions, bool disk_full);
  std::uint32_t do_work();
  // Returns true when saving has ended. If error() is ok, the records are saved and `checkpoint.state`
  // locates them.
  [[nodiscard]] bool done() const { return done_ && file_.idle() && !file_.is_open() && !file_.has_error(); }
  [[nodiscard]] Errc error() const { return error_; }
  // The result of writing the checkpoint file. After `unknown`, a restart may find either the old or the new
  // file.
  enum class Outcome : std::uint8_t { written, not_written, unknown };
  // Removes the state file that is no longer needed. Requires done().
  void end(Outcome outcome);
  [[nodiscard]] bool saving() const { return checkpoint_ != nullptr; }
  // Returns the state file's size, which bounds the extra space needed to put all state in the checkpoint
  // file.
  [[nodiscard]] std::uint64_t file_bytes() const { return durable_.file_bytes; }
  [[nodiscard]] bool idle() const { return checkpoint_ == nullptr && file_.idle(); }

  void before_deleting(Partition& partition);

 private:
  struct SavedPartition {
    std::vector<std::byte> record;  // empty if the partition has not been saved
    std::vector<store::PartitionState::Segment> segments;
    Offset aborted_from{0};           // aborted transactions with an earlier marker are already saved
    Offset aborted_until{0};          // this checkpoint saves the markers up to this offset
    std::uint64_t round = 0;          // the round_ in which the record was last saved
    std::size_t position = SIZE_MAX;  // position in the checkpoint's partition list, if listed
  };

  [[nodiscard]] SavedPartition& saved(PartitionId id);
  [[nodiscard]] bool save_some();
  void save_partition(Partition& partition);
  void save_segments(const CheckpointPartition& record, SavedPartition& before);
  [[nodiscard]] bool save_aborted(const Partition& partition);
  void flush();

  RaftGroupState& group_;
  std::vector<ForgottenIds>& forgotten_;
  StateFile file_;
  StateRecords records_;  // records not yet written to the state file
  SavedState durable_;    // the newest checkpoint's state, without its tail
  std::uint64_t newest_generation_ = 0;
  std::uint64_t bytes_after_rewrite_ = 0;
  bool tracks_changes_ = false;
  std::vector<SavedPartition> saved_;  // by partition id
  std::vector<PartitionId> deleted_;   // partitions deleted since the last begin()
  std::vector<std::byte> encoded_;

  // The checkpoint that is in progress.
  Checkpoint* checkpoint_ = nullptr;
  std::span<Partition* const> partitions_;
  std::uint64_t round_ = 0;
  std::size_t cursor_ = 0;
  bool everything_ = false;
  bool without_file_ = false;
  bool done_ = false;
  Errc error_ = Errc::ok;
};

}  // namespace esc::replica
