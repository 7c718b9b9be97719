// Starts, completes and retries snapshot fetches. A replica needs a snapshot when the leader's WAL no longer
// contains the entries that it lacks.
//
// Threading: the Raft group's CPU core.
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
  // Returns the latest time at which do_work() must be called again.
  [[nodiscard]] Nanos next_deadline() const;
  // Called when the snapshot's checkpoint is durable, so that earlier entries can be discarded.
  void installed();

  // Returns the fetch in progress, or null.
  [[nodiscard]] SnapshotFetch* fetch() { return fetch_.get(); }
  [[nodiscard]] bool fetching() const { return fetch_ != nullptr; }
  // Returns true while the files are ahead of the Raft log. Applying entries and regular checkpoints must
  // then wait.
  [[nodiscard]] bool holds_state() const;
  // Returns true if the fetch has no write in flight, so that the replica may shut down.
  [[nodiscard]] bool quiet() const;

 private:
  void give_up();
  void end(const raft::SnapshotDone& done);

  RaftGroupState& group_;
  SnapshotNeighbours neighbours_;
  std::unique_ptr<SnapshotFetch> fetch_;
  // The reason (a static string) and source of the last failed fetch, and the delay before the next one. A
  // repeated reason is logged only once and increases the delay.
  std::string_view failing_;
  NodeId failing_from_{0};
  Nanos pause_ = 0;
};

}  // namespace esc::replica
