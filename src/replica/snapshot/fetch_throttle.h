// Decides when a snapshot fetch may send its next request. The fetch needs the node's slot for incoming
// copies, and follows the priority and the rate that the leader sets (docs/decisions/0064).
//
// Threading: the Raft group's CPU core.
#pragma once

#include <memory>
#include <optional>

#include "snapshot_messages.h"

namespace esc::replica {

struct RaftGroupState;
class Peers;

class FetchThrottle {
 public:
  FetchThrottle(RaftGroupState& group, const std::unique_ptr<Peers>& peers) : group_(group), peers_(peers) {}

  // Asks the leader for the limits at intervals, and applies a new priority. Call it while a fetch is in
  // progress.
  void refresh_limits(Nanos now);
  void on_limits(ByteView payload);

  // Returns true if a request may be sent now. Otherwise, the caller tries again at next_request().
  [[nodiscard]] bool admit(Nanos now);
  [[nodiscard]] Nanos next_request() const { return not_before_; }
  void delay_until(Nanos time) { not_before_ = time; }
  // Reports the response to the request that was admitted last.
  void on_response(std::size_t bytes);

  // Keeps the slot for a moment, so that a replica that needs another round does not fall behind again while
  // it waits.
  void on_fetch_ended(Nanos now);
  [[nodiscard]] bool holds_slot() const { return holds_slot_; }
  void release(Nanos now);

 private:
  [[nodiscard]] CopyLimits limits() const;
  [[nodiscard]] bool claim(CopyPriority priority, Nanos now, Nanos until);

  RaftGroupState& group_;
  const std::unique_ptr<Peers>& peers_;
  std::optional<CopyLimits> limits_;  // unset until the leader responds
  Nanos next_refresh_ = 0;
  bool holds_slot_ = false;
  CopyPriority claimed_ = CopyPriority::routine;  // the priority of the last claim
  bool wait_logged_ = false;                      // during the current fetch
  Nanos not_before_ = 0;
  Nanos admitted_at_ = 0;
  std::optional<Nanos> unanswered_since_;
};

}  // namespace esc::replica
