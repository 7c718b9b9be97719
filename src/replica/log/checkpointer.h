// Makes the segment files durable from time to time, so that the WAL can be recycled. Private to the group.
//
//   idle -> syncing (fdatasync per changed partition) -> saving (state records, from level 4 on) -> file
//   (temporary file, sync, rename, sync of the directory) -> releasing (what it no longer names) -> idle
//
// It covers what was in the files when it began, and hurries nobody to write what was not (decision 0026).
// The partition states it records may be ahead of the recorded index: replay skips what the files have.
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
  // The last one could not be written for want of space.
  [[nodiscard]] bool disk_full() const { return disk_full_; }
  // The newest checkpoint has everything up to here.
  [[nodiscard]] Index covered() const { return covered_; }
  // Compaction has replaced files: the old ones go when a checkpoint names the new ones.
  void files_changed() { files_changed_ = true; }
  // The state now in the files is a snapshot at `index`: makes it durable, then Snapshots::installed.
  // Only when idle().
  void install(Index index, Term term, const raft::Configuration& configuration);
  // Until told otherwise none begins.
  void hold(bool held) { held_ = held; }
  [[nodiscard]] bool held() const { return held_; }
  // A file that the next checkpoint does not name.
  void forget(const ForgottenIds& ids) { forgotten_.push_back(ids); }
  // A checkpoint is under way or about to begin, or waits for what is being written; the log gets room by it.
  [[nodiscard]] bool makes_room(Nanos now);
  // After recovery: what the newest checkpoint file covers.
  void recovered(Index covered, Nanos now);

  static constexpr std::string_view kFileName = "checkpoint";
  [[nodiscard]] static std::string path(const std::string& data_directory);

 private:
  enum class Phase : std::uint8_t { idle, syncing, saving, file, releasing };
  struct Sync {
    store::SyncOp op;
    Checkpointer* owner = nullptr;
    bool busy = false;
  };

  [[nodiscard]] Index settled();
  [[nodiscard]] Index target();
  [[nodiscard]] bool due(Nanos now);
  void begin(Nanos now);
  void list_partitions();
  [[nodiscard]] Partition* partition_to_sync();
  std::uint32_t sync_some();
  void on_synced(Errc code);
  void take_state();
  void take_whole_state();
  std::uint32_t save_some();
  void start_file();
  void write_file();
  void give_up(Errc code, const char* what, StateSaver::Outcome outcome = StateSaver::Outcome::not_written);
  void finish();
  std::uint32_t release_some();
  [[nodiscard]] Index releasable() const;
  [[nodiscard]] Index void_before() const;

  RaftGroupParts& parts_;
  Phase phase_ = Phase::idle;
  Index covered_{0};
  Index covered_before_{0};  // by the checkpoint before the newest
  bool held_ = false;
  bool files_changed_ = false;
  bool disk_full_ = false;
  std::uint64_t log_bytes_ = 0;  // written when the newest one began
  Index target_;
  Term target_term_;
  bool installing_ = false;
  Nanos last_ = 0;
  Nanos started_ = 0;
  Nanos retry_at_ = 0;
  std::uint64_t settled_cursor_ = 0;  // entries before it are settled
  // As they were at the start. One that is deleted meanwhile is buried only after a later checkpoint.
  std::vector<Partition*> listed_;
  std::size_t cursor_ = 0;  // next of them to sync, or to release
  std::uint32_t syncs_in_flight_ = 0;
  Errc error_ = Errc::ok;
  std::array<Sync, 8> syncs_;
  std::vector<ForgottenIds> forgotten_;  // files that the coming checkpoint does not name
  Checkpoint checkpoint_;                // reused, keeps its capacity
  FileSaver saver_;
  StateSaver state_;
};

}  // namespace esc::replica
