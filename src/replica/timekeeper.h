// Updates the RaftGroupClock from the local clock and exchanges clock readings with the other members.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <memory>
#include <optional>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::replica {

struct RaftGroupState;
class Checkpointer;
class Peers;

class Timekeeper {
 public:
  Timekeeper(RaftGroupState& group, Checkpointer& checkpointer, const std::unique_ptr<Peers>& peers)
      : group_(group), checkpointer_(checkpointer), peers_(peers) {}

  std::uint32_t do_work(Nanos now);
  void on_link_up(NodeId peer) { to_report_.push_back(peer); }
  // Makes the next do_work() compare the clocks.
  void read_clocks_soon() { next_look_ = 0; }
  // Handles another member's clock reading.
  void on_report(NodeId from, ByteView payload);
  // Returns true if the clock used for retention is considered reliable. Batches that were appended while the
  // clock was behind have an unknown append time. Expiry waits until this function returns true, and then
  // assigns the current time to them.
  [[nodiscard]] bool time_is_settled() const;

 private:
  // Keeps retention from deleting records early when the clock is behind.
  void protect_records(Nanos now);
  // Saves and logs a step or a pause. Returns true if the other members should hear of a change.
  bool note_changes(Nanos now);
  [[nodiscard]] bool writes_server_log() const;
  std::uint32_t notify(WallMs wall_ms);
  void report_difference(WallMs ahead_ms);

  RaftGroupState& group_;
  Checkpointer& checkpointer_;
  const std::unique_ptr<Peers>& peers_;  // null during recovery and on a standalone node
  std::vector<NodeId> to_report_;        // peers that still need the local clock reading
  Nanos next_look_ = 0;
  Nanos report_again_at_ = 0;
  WallMs reported_ = 0;  // last reading sent, as an offset from the monotonic clock
  bool differs_ = false;
  std::optional<Nanos> behind_since_;
  Nanos save_at_ = 0;
  // The state of the clock at the previous reading.
  std::optional<WallMs> steps_ms_;
  bool time_was_known_ = false;
  bool was_running_ = false;
  bool was_paused_ = false;
};

}  // namespace esc::replica
