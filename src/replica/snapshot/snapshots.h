// Starts, completes and retries snapshot fetches. A replica needs a snapshot when the leader's WAL no longer
// contains the entries that it lacks.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <memory>

#include "esc/raft/core.h"
#include "fetch_throttle.h"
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
  [[nodiscard]] FetchThrottle& throttle() { return throttle_; }
  [[nodiscard]] bool fetching() const { return fetch_ != nullptr; }
  // Returns true while the segment files may contain fetched batches that the local Raft log does not cover
  // yet. During that time, the replica must not apply entries or start a regular checkpoint.
  [[nodiscard]] bool holds_state() const;
  // Returns true if the fetch has no write in flight, so that the replica may shut down.
  [[nodiscard]] bool quiet() const;

 private:
  void give_up();
  void end(const raft::SnapshotDone& done);

  RaftGroupState& group_;
  SnapshotNeighbours neighbours_;
  FetchThrottle throttle_;
  std::unique_ptr<SnapshotFetch> fetch_;
  // `failing_` is the reason (a static string) why the last fetch failed, and `failing_from_` is the node
  // that served it. `pause_` is the delay before the next fetch. If a fetch from that node fails again for
  // the same reason, the delay grows and the failure is not logged again.
  std::string_view failing_;
  NodeId failing_from_{0};
  Nanos pause_ = 0;
};

}  // namespace esc::replica
