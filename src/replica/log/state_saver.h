// Saves the state of a group for a checkpoint, from feature level 4 on. Private to the group.
// docs/decisions/0044-incremental-checkpoints.md has the reasons.
//
// It saves the state as of begin(), a bounded amount in each event-loop iteration, while the group goes on
// committing: whatever is about to change is saved first. Records of what has changed since the previous
// checkpoint go to the end of the state file. When that has doubled, all state goes to a new file.
//
// Threading: the group's core. Memory: the last saved record and segment list of each partition.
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
  // `forgotten` receives the files of event ids that the saved state no longer names.
  StateSaver(RaftGroupState& group, std::vector<ForgottenIds>& forgotten);

  // Blocking: takes over from the checkpoint that recovery has read, and removes other state files.
  [[nodiscard]] Status recovered(const SavedState& state);
  // The next checkpoint saves everything: a snapshot replaces the state, or the state file is damaged.
  void forget_changes() { tracks_changes_ = false; }

  // The coming checkpoint has this partition at `position` of its list.
  void listed(PartitionId id, std::size_t position) { saved(id).position = position; }
  // `partitions[i]` belongs to `checkpoint.partitions[i]`, which has its synced segments. On a full disk
  // all state goes into the checkpoint file, for which space is reserved.
  void begin(Checkpoint& checkpoint, std::span<Partition* const> partitions, bool disk_full);
  std::uint32_t do_work();
  // The records are durable, and `checkpoint.state` names them, unless there is an error().
  [[nodiscard]] bool done() const { return done_ && file_.idle() && !file_.is_open() && !file_.has_error(); }
  [[nodiscard]] Errc error() const { return error_; }
  // What became of the checkpoint file. unknown: a restart may find the old one or the new one.
  enum class Outcome : std::uint8_t { written, not_written, unknown };
  // Removes the state file that is no longer needed. Only when done().
  void end(Outcome outcome);
  [[nodiscard]] bool saving() const { return checkpoint_ != nullptr; }
  // A checkpoint file that has all state is at most so much longer than the newest one.
  [[nodiscard]] std::uint64_t file_bytes() const { return durable_.file_bytes; }
  [[nodiscard]] bool idle() const { return checkpoint_ == nullptr && file_.idle(); }

  void before_deleting(Partition& partition);

 private:
  struct SavedPartition {
    std::vector<std::byte> record;  // empty: the state records do not have this partition
    std::vector<store::PartitionState::Segment> segments;
    Offset aborted_from{0};   // the state records have the aborted transactions with an earlier marker
    Offset aborted_until{0};  // this checkpoint adds those up to here
    std::uint64_t round = 0;  // in which the record was saved last
    std::size_t position = SIZE_MAX;  // in the list of the checkpoint, if it is there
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
  StateRecords records_;  // those that are not in the file
  SavedState durable_;    // as the newest checkpoint file names it, without the tail
  std::uint64_t newest_generation_ = 0;
  std::uint64_t bytes_after_rewrite_ = 0;
  bool tracks_changes_ = false;
  std::vector<SavedPartition> saved_;  // by partition id
  std::vector<PartitionId> deleted_;   // since the last begin()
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
