// Handles a checksum failure in a stored batch or WAL frame at run time (docs/decisions/0020). Used only in a
// cluster. The damaged replica keeps serving its intact data until the other members can continue without
// this replica. It then resynchronizes from them. The next step depends on the replica's role:
//
//   leader, all followers caught up   marks the data for quarantine and restarts
//   leader, a follower lags           transfers leadership to a node that can serve that follower
//   follower, all peers connected     requests leadership, then proceeds as the leader
//
// A replica takes itself out of service only while it is the leader, because only the leader knows the
// progress of all members. If two replicas are damaged, the second one therefore waits until the first has
// caught up again.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "../partitions/scrub.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"
#include "esc/obs/log.h"

namespace esc::replica {

struct RaftGroupState;
class Leadership;
class Snapshots;
class Peers;

class Repair {
 public:
  Repair(RaftGroupState& group, const Leadership& leadership, const Snapshots& snapshots,
         const std::unique_ptr<Peers>& peers);

  // Reports damage. `what` names the file and position. Later reports are ignored.
  void found(std::string_view what);
  [[nodiscard]] bool wanted() const { return !cause_.empty(); }
  [[nodiscard]] bool reading() const { return scrub_.reading(); }
  // Handles a follower's request for leadership. `tag` gives the reason. It is kDamagedHere if the follower's
  // data is damaged, or kLeaderLeaves if this node is being decommissioned.
  void on_request(NodeId from, std::uint64_t tag);
  std::uint32_t do_work(Nanos now);

 private:
  [[nodiscard]] bool others_linked() const;
  [[nodiscard]] bool others_follow(Nanos now) const;
  void hand_over(Nanos now);
  void ask_to_lead(Nanos now);

  RaftGroupState& group_;
  const Leadership& leadership_;
  const Snapshots& snapshots_;
  const std::unique_ptr<Peers>& peers_;
  Scrub scrub_;
  std::string cause_;
  Nanos next_check_ = 0;
  Nanos next_step_ = 0;
  obs::LogLimiter wait_limiter_{.burst = 1, .interval = 10 * kSecond};
};

}  // namespace esc::replica
