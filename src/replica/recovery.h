// Recovers a replica at startup. It loads the checkpoint and replays the rest of the WAL through the same
// frame ring and Applier as in normal operation.
//
// Threading: blocks the Raft group's CPU core.
#pragma once

#include <functional>
#include <vector>

#include "raft_group_parts.h"

namespace esc::replica {

class Recovery {
 public:
  // `pump` runs one event loop iteration, so that I/O started by the replay can finish.
  Recovery(RaftGroupParts& parts, const std::function<void()>& pump) : parts_(parts), pump_(pump) {}

  // `empty_wal` is null unless create_replica() has just opened the WAL.
  [[nodiscard]] Status run(std::unique_ptr<wal::Log> empty_wal);
  // Starts a replica that has nothing to recover.
  [[nodiscard]] Status start_empty(std::unique_ptr<wal::Log> wal);

 private:
  [[nodiscard]] Status load_checkpoint();
  [[nodiscard]] Status open_log(wal::RecoveryReport& report);
  void adopt_empty_log(std::unique_ptr<wal::Log> wal);
  [[nodiscard]] Status remove_leftovers();
  [[nodiscard]] Status open_membership(const wal::RecoveryReport& report);
  [[nodiscard]] Status check_never_member() const;
  void start_core(const wal::RecoveryReport& report);
  [[nodiscard]] raft::Configuration initial_members() const;
  [[nodiscard]] bool votes_alone() const;
  void activate(Nanos now);
  void open_links();

  void note_time(const logfmt::EntryHeader& entry);
  [[nodiscard]] Status replay(const wal::RecoveredFrame& frame);
  [[nodiscard]] Status replay(const logfmt::EntryView& entry, Term term, std::uint64_t bytes_left);
  [[nodiscard]] Status make_room_for(const logfmt::EntryView& entry);
  [[nodiscard]] Status make_room();
  [[nodiscard]] Status commit(Index index);
  void truncate(Index from);
  void discard();

  RaftGroupParts& parts_;
  const std::function<void()>& pump_;
  Checkpoint checkpoint_;
  // These describe the part of the Raft log replayed so far.
  std::vector<raft::TermRun> runs_;
  std::vector<raft::ConfigurationEntry> configurations_;
  Index last_index_;
  std::uint64_t entries_ = 0;
  WallMs newest_time_ = 0;   // the newest time in the checkpoint and the WAL
  WallMs certain_time_ = 1;  // the same without kEntryTimeInDoubt; it starts at 1, because 0 means unknown
};

}  // namespace esc::replica
