// Learning the group from another member, when its log no longer reaches back to where this one ends. Private
// to the group.
//
// Threading: the group's core.
#pragma once

#include <memory>

#include "esc/raft/core.h"
#include "snapshot_neighbours.h"

namespace esc::replica {

struct RaftGroupState;
class SnapshotFetch;

class Snapshots {
 public:
  Snapshots(RaftGroupState& group, const SnapshotNeighbours& neighbours);
  ~Snapshots();

  void begin(const raft::SnapshotRequest& request);
  std::uint32_t do_work(Nanos now);
  // do_work has something to do by then even if nothing happens.
  [[nodiscard]] Nanos next_deadline() const;
  // The checkpoint that describes the fetched state is durable: the log may forget what came before.
  void installed();

  // The fetch that is under way; null: none is.
  [[nodiscard]] SnapshotFetch* fetch() { return fetch_.get(); }
  [[nodiscard]] bool fetching() const { return fetch_ != nullptr; }
  // The files are ahead of the log: commits and checkpoints wait.
  [[nodiscard]] bool holds_state() const;
  // The group may end: nothing of the fetch is on its way to the disk.
  [[nodiscard]] bool quiet() const;

 private:
  void give_up();
  void end(const raft::SnapshotDone& done);

  RaftGroupState& group_;
  SnapshotNeighbours neighbours_;
  std::unique_ptr<SnapshotFetch> fetch_;
  // Why the fetches before this one came to nothing, static text, and how long the next one waits. The same
  // cause twice is told once, and lasts for a while.
  std::string_view failing_;
  NodeId failing_from_{0};
  Nanos pause_ = 0;
};

}  // namespace esc::replica
