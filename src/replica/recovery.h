// Opening a group: the checkpoint, then every later frame of the log on disk through the same ring and state
// machine that serve. Private to the group.
//
// Blocking. Threading: the group's core.
#pragma once

#include <functional>
#include <vector>

#include "raft_group_parts.h"

namespace esc::replica {

class Recovery {
 public:
  // `pump` runs the core's loop once, so that what the replay has begun can finish.
  Recovery(RaftGroupParts& parts, const std::function<void()>& pump) : parts_(parts), pump_(pump) {}

  [[nodiscard]] Status run();

 private:
  [[nodiscard]] Status load_checkpoint();
  [[nodiscard]] Status open_log(wal::RecoveryReport& report);
  [[nodiscard]] Status open_membership(const wal::RecoveryReport& report);
  [[nodiscard]] Status check_never_member() const;
  void start_core(const wal::RecoveryReport& report);
  [[nodiscard]] raft::Configuration initial_members() const;
  [[nodiscard]] bool votes_alone() const;
  void open_links();

  [[nodiscard]] Status replay(const wal::RecoveredFrame& frame);
  [[nodiscard]] Status replay(const logfmt::EntryView& entry, Term term);
  [[nodiscard]] Status make_room_for(const logfmt::EntryView& entry, bool& apart);
  [[nodiscard]] Status make_room();
  [[nodiscard]] Status commit(Index index);
  void truncate(Index from);
  void discard();

  RaftGroupParts& parts_;
  const std::function<void()>& pump_;
  Checkpoint checkpoint_;
  // Of the log, as far as it has been replayed.
  std::vector<raft::TermRun> runs_;
  std::vector<raft::ConfigurationEntry> configurations_;
  Index last_index_;
  std::uint64_t entries_ = 0;
  WallMs newest_time_ = 0;  // of an entry, whether the checkpoint covers it or not
};

}  // namespace esc::replica
