// Creates and deletes the replicas of one core as their Raft groups move
// (docs/decisions/0067-replica-moves.md).
//
//   open --obsolete--> closing --> closed --delete files--> absent --placed: create files--> open
//
// The file thread deletes and creates the files, for one Raft group of the core at a time.
//
// Threading: the core. While busy() is true, the file thread uses the members below `busy_`.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "esc/shard/node.h"

namespace esc::shard {

class ReplicaMoves : private broker::SideCall {
 public:
  ReplicaMoves(Node& node, Shard& shard, obs::LogSource log);

  // Takes charge of a Raft group of this core that recovery has found absent.
  void add_absent(RaftGroupId id) { missing_[id] = {}; }
  std::uint32_t do_work(Nanos now);
  // Returns true while the file thread works or a replica is closing.
  [[nodiscard]] bool busy() const;

 private:
  // A Raft group of this core without an open replica.
  struct Missing {
    std::unique_ptr<replica::RaftGroup> closing{};
    bool has_files = true;    // files may be left over, and must be deleted first
    bool keeps_data = false;  // the files are to be quarantined instead
    bool was_open = false;    // the deletion is to be logged
    Nanos retry_at = 0;
  };

  [[nodiscard]] bool stopping() const { return node_.control().stop.load(std::memory_order_relaxed); }
  void close_obsolete();
  std::uint32_t advance_closing(RaftGroupId id, Missing& missing, Nanos now);
  void begin_file_work(Nanos now);
  [[nodiscard]] Status work_on_files();
  void end_file_work();

  Node& node_;
  Shard& shard_;
  obs::LogSource log_;
  std::map<RaftGroupId, Missing> missing_;
  Nanos next_look_ = 0;
  bool busy_ = false;
  RaftGroupId id_;
  bool creates_ = false;
  bool quarantines_ = false;
  Prng prng_;
  Status result_;
  std::unique_ptr<wal::Log> wal_;
};

}  // namespace esc::shard
