// Saves a Raft group's state incrementally for a checkpoint
// (docs/decisions/0044-incremental-checkpoints.md).
//
// The checkpoint contains the state as it was when begin() was called. Saving is spread over several event
// loop iterations, and the Raft group keeps applying entries meanwhile. If an entry is about to change state
// that has not been saved yet, such as that of a partition or a producer, the old value is saved first.
// Changes since the previous checkpoint are appended to the state file as key-value records. When the file
// has doubled in size, the full state is written to a new file.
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
  // `forgotten` receives the event id files that the new checkpoint no longer needs. These files hold the
  // deduplication keys that clients supply (see IdFiles). The caller removes the listed files once the
  // checkpoint is durable.
  StateSaver(RaftGroupState& group, std::vector<ForgottenIds>& forgotten);

  // Initializes the saver from the checkpoint that recovery loaded, and removes the state files that this
  // checkpoint does not use. Performs blocking I/O.
  [[nodiscard]] Status recovered(const SavedState& state);
  // Makes the next checkpoint save the full state. This is needed after a snapshot from another node was
  // installed, or if the state file is damaged.
  void forget_changes() { tracks_changes_ = false; }

  // Stores the position that the partition will have in the `partitions` argument of the next begin().
  void listed(PartitionId id, std::size_t position) { saved(id).position = position; }
  // Starts saving. `checkpoint.partitions[i]` must list the synced segments of `partitions[i]`. If
  // `disk_full` is set and the state is small enough, no state file is written. All state then goes into the
  // checkpoint file, whose disk space was reserved in advance.
  void begin(Checkpoint& checkpoint, std::span<Partition* const> partitions, bool disk_full);
  std::uint32_t do_work();
  // Returns true when saving has ended. If error() is ok, the records are saved and `checkpoint.state`
  // locates them.
  [[nodiscard]] bool done() const { return done_ && file_.idle() && !file_.is_open() && !file_.has_error(); }
  [[nodiscard]] Errc error() const { return error_; }
  // The result of writing the checkpoint file. `unknown` means that a restart may find either the old or the
  // new checkpoint file.
  enum class Outcome : std::uint8_t { written, not_written, unknown };
  // Finishes the checkpoint. If `outcome` leaves a state file unused, that file is removed. Requires done().
  void end(Outcome outcome);
  [[nodiscard]] bool saving() const { return checkpoint_ != nullptr; }
  // Returns the size of the state file. On a full disk, the state moves from this file into the checkpoint
  // file (see begin()). The caller therefore adds this size to the disk space that it reserves for the
  // checkpoint file.
  [[nodiscard]] std::uint64_t file_bytes() const { return durable_.file_bytes; }
  [[nodiscard]] bool idle() const { return checkpoint_ == nullptr && file_.idle(); }

  // Must be called before a partition is deleted. A checkpoint in progress still includes the partition, and
  // the next checkpoint erases it.
  void before_deleting(Partition& partition);

 private:
  struct SavedPartition {
    std::vector<std::byte> record;  // empty if the partition has not been saved
    std::vector<store::PartitionState::Segment> segments;
    // Aborted transactions whose abort marker is below this offset are already saved.
    Offset aborted_from{0};
    // The checkpoint in progress saves the aborted transactions whose abort marker is below this offset.
    Offset aborted_until{0};
    std::uint64_t round = 0;          // number of the checkpoint that last saved the partition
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
  // Identifies the state file of the newest durable checkpoint and its valid length. SavedState::tail, which
  // holds the records stored in the checkpoint file itself, is left empty.
  SavedState durable_;
  std::uint64_t newest_generation_ = 0;    // the highest number assigned to a state file
  std::uint64_t bytes_after_rewrite_ = 0;  // size of the state when it was last saved in full
  bool tracks_changes_ = false;            // false if the next checkpoint must save the full state
  std::vector<SavedPartition> saved_;      // by partition id
  std::vector<PartitionId> deleted_;       // partitions deleted since the last begin()
  std::vector<std::byte> encoded_;

  // The checkpoint that is in progress.
  Checkpoint* checkpoint_ = nullptr;
  std::span<Partition* const> partitions_;
  std::uint64_t round_ = 0;    // number of this checkpoint; begin() increments it
  std::size_t cursor_ = 0;     // index in partitions_ of the next partition to save
  bool everything_ = false;    // the full state is saved, not only the changes
  bool without_file_ = false;  // all records go into the checkpoint file
  bool done_ = false;
  Errc error_ = Errc::ok;
};

}  // namespace esc::replica
