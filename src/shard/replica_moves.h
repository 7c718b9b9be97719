// Creates and deletes the replicas of one core as their Raft groups move
// (docs/decisions/0067-replica-moves.md), and creates the children of splits.
//
//   open --obsolete--> closing --> closed --delete files--> absent --placed: create files--> open
//                                                    awaited --ChildCall: take the parent's files--> open
//
// The file thread deletes and creates the files, for one Raft group of the core at a time.
//
// Threading: the core. While busy() is true, the file thread uses the members below `busy_`.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <string>

#include "child_call.h"
#include "esc/shard/node.h"

namespace esc::shard {

class ReplicaMoves : private broker::SideCall {
 public:
  ReplicaMoves(Node& node, Shard& shard, obs::LogSource log);

  // Takes charge of a Raft group of this core that has no replica yet. If `is_final` is true, it has just
  // been passed to this core and its files are deleted.
  void add_absent(RaftGroupId id, bool is_final = false) {
    missing_[id] = {.has_files = !is_final, .stays_on_core = is_final};
  }
  // Replies when the step has succeeded or must be repeated.
  void enqueue(ChildCall& call) { calls_.push_back(&call); }
  std::uint32_t do_work(Nanos now);
  // Returns true while the file thread works or a replica is closing.
  [[nodiscard]] bool busy() const;

 private:
  // A Raft group of this core without an open replica.
  struct Missing {
    std::unique_ptr<replica::RaftGroup> closing{};
    std::unique_ptr<wal::Log> wal{};  // prepared for the child of a split
    bool has_files = true;            // files may be left over, and must be deleted first
    bool keeps_data = false;          // the files are to be quarantined instead
    bool was_open = false;            // the deletion is to be logged
    bool stays_on_core = false;
    Nanos retry_at = 0;
  };

  [[nodiscard]] bool stopping() const { return node_.control().stop.load(std::memory_order_relaxed); }
  void close_obsolete();
  std::uint32_t advance_closing(RaftGroupId id, Missing& missing, Nanos now);
  // Returns true if a split may still need the Raft group's files, or create its replica.
  [[nodiscard]] bool is_reserved(RaftGroupId id) const;
  void begin_file_work(Nanos now);
  // Returns true if another core is better for the new replica, and passes the Raft group on.
  [[nodiscard]] bool passes_on(RaftGroupId id);
  [[nodiscard]] Status work_on_files();
  void end_file_work();
  void report_failure();

  void begin_child_step(Nanos now);
  [[nodiscard]] Status work_on_child();
  void end_child_step();
  void reply(bool succeeded);

  Node& node_;
  Shard& shard_;
  obs::LogSource log_;
  std::map<RaftGroupId, Missing> missing_;
  Nanos next_look_ = 0;
  std::deque<ChildCall*> calls_;
  Nanos child_retry_at_ = 0;
  RaftGroupId released_;  // see ChildCall::Step::release
  bool busy_ = false;
  RaftGroupId id_;
  ChildCall* call_ = nullptr;  // set if the work is a step of a split
  bool creates_ = false;
  bool quarantines_ = false;
  Prng prng_;
  Status result_;
  std::unique_ptr<wal::Log> wal_;
};

}  // namespace esc::shard
