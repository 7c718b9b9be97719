// Periodically syncs the segment files and writes a checkpoint, so that the WAL can be recycled. The phases
// are:
//   syncing    fdatasync each changed partition
//   saving     write the state as key-value records (see StateSaver)
//   file       atomically replace the checkpoint file
//   releasing  remove the files that the checkpoint no longer references
//
// A checkpoint covers only the batches that were already in segment files when the checkpoint began. It does
// not force other batches to be written (docs/decisions/0026). A saved partition may also include batches
// after the checkpoint's Raft index. WAL replay therefore skips batches that are already in segment files.
#pragma once

#include <array>
#include <string>
#include <vector>

#include "../memory/event_ids.h"
#include "checkpoint_format.h"
#include "file_saver.h"
#include "state_saver.h"

namespace esc::replica {

struct RaftGroupParts;

class Checkpointer {
 public:
  explicit Checkpointer(RaftGroupParts& parts);

  std::uint32_t do_work(Nanos now);
  [[nodiscard]] bool idle() const { return phase_ == Phase::idle && saver_.idle() && state_.idle(); }
  [[nodiscard]] StateSaver& state() { return state_; }
  // Returns true if the last checkpoint failed because the disk was full.
  [[nodiscard]] bool disk_full() const { return disk_full_; }
  // Returns the last index that the newest checkpoint covers.
  [[nodiscard]] Index covered() const { return covered_; }
  // Requests a checkpoint even without new entries, for example to save corrected append times.
  void files_changed() { files_changed_ = true; }
  // Reports that compaction or a snapshot has replaced the segments of a partition, and requests a
  // checkpoint.
  void segments_rewritten() {
    ++rewrites_;
    files_changed();
  }
  // Returns the number of segments_rewritten() calls, and how many of them the newest checkpoint includes.
  [[nodiscard]] std::uint64_t rewrites() const { return rewrites_; }
  [[nodiscard]] std::uint64_t saved_rewrites() const { return saved_rewrites_; }
  // Requests a checkpoint as soon as there is anything to save.
  void hurry() { hurried_ = true; }
  // Reports that the entry at `index` deleted records, whose space only a checkpoint can free.
  void records_deleted(Index index) { deleted_at_ = index; }
  // Returns true if small segment writes and the next checkpoint may be deferred (decision 0052).
  [[nodiscard]] bool allows_deferral() const;
  // Writes a checkpoint for a snapshot that was fetched from another node and ends at `index`. Calls
  // Snapshots::installed() afterward. Requires idle().
  void install(Index index, Term term, const raft::Configuration& configuration);
  // Starts a regular checkpoint during a snapshot fetch, which makes the fetched batches durable. The fetch
  // must pause until idle(). Returns false if no checkpoint is possible now.
  [[nodiscard]] bool save_progress();
  // Suspends or resumes checkpoints.
  void hold(bool held) { held_ = held; }
  // Returns true if checkpoints are suspended. Below kFeatureLevelMin, they are suspended unless a snapshot
  // or a full WAL needs one. The earlier release can thus still read the data of a node that finds no
  // majority.
  [[nodiscard]] bool held() const;
  // Schedules a file of event ids (record deduplication keys) for removal after the next checkpoint.
  void forget(const ForgottenIds& ids) { forgotten_.push_back(ids); }
  // Returns true if WAL space will be freed by a checkpoint that is running, due or waiting for segment
  // writes.
  [[nodiscard]] bool makes_room(Nanos now);
  // Reports the checkpoint that recovery loaded.
  void recovered(const Checkpoint& checkpoint, Nanos now);

  static constexpr std::string_view kFileName = "checkpoint";
  [[nodiscard]] static std::string path(const std::string& data_directory);

 private:
  enum class Phase : std::uint8_t { idle, syncing, saving, file, releasing };
  struct Sync {
    store::SyncOp op;
    Checkpointer* owner = nullptr;
    bool busy = false;
  };

  // Returns the index up to which all batches are in segment files and all commands are applied.
  [[nodiscard]] Index settled();
  // Returns the index that a checkpoint would cover if it began now.
  [[nodiscard]] Index target();
  [[nodiscard]] bool due(Nanos now);
  // Returns true if no further configuration fits in the Raft log, and releasing the entries up to `through`
  // would make room.
  [[nodiscard]] bool blocks_members(Index through) const;
  [[nodiscard]] bool deferred(Nanos now) const;
  void begin(Nanos now);
  void list_partitions();
  [[nodiscard]] Partition* partition_to_sync();
  std::uint32_t sync_some();
  void on_synced(Errc code);
  void take_state();
  std::uint32_t save_some();
  void start_file();
  void write_file();
  void give_up(Errc code, const char* what, StateSaver::Outcome outcome = StateSaver::Outcome::not_written);
  void finish();
  std::uint32_t release_some();
  // Returns the index up to which the WAL may be recycled.
  [[nodiscard]] Index releasable() const;
  [[nodiscard]] Index void_before() const;

  RaftGroupParts& parts_;
  Phase phase_ = Phase::idle;
  Index covered_{0};
  Index covered_before_{0};  // index covered by the previous checkpoint
  Index deleted_at_{0};      // the last entry that moved a log start offset
  bool held_ = false;
  bool has_old_level_ = false;  // the newest checkpoint is below kFeatureLevelMin
  bool files_changed_ = false;
  bool hurried_ = false;
  bool disk_full_ = false;
  std::uint64_t log_bytes_ = 0;  // WAL bytes written when the newest checkpoint began
  Index target_;                 // the last index that the checkpoint in progress covers
  Term target_term_;
  std::uint64_t rewrites_ = 0;
  std::uint64_t listed_rewrites_ = 0;  // rewrites_ when the checkpoint in progress began
  std::uint64_t saved_rewrites_ = 0;
  bool installing_ = false;
  Nanos last_ = 0;
  Nanos started_ = 0;
  Nanos retry_at_ = 0;
  std::uint64_t settled_cursor_ = 0;  // serial number of the ring entry at which settled() resumes
  // The partitions that existed when the checkpoint began. The pointers stay valid, because the object of a
  // deleted partition is not destroyed until a later checkpoint.
  std::vector<Partition*> listed_;
  std::size_t cursor_ = 0;  // next position in listed_ to sync or release
  std::uint32_t syncs_in_flight_ = 0;
  Errc error_ = Errc::ok;
  std::array<Sync, 16> syncs_;
  std::vector<ForgottenIds> forgotten_;  // files to remove after the next checkpoint
  Checkpoint checkpoint_;                // reused for each checkpoint to avoid allocations
  FileSaver saver_;
  StateSaver state_;
};

}  // namespace esc::replica
