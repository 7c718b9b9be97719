// Proposes the membership changes that add, replace and remove nodes.
//
// A replica gets a random id, its incarnation, when its directory is created. When a node connects with a new
// incarnation, the leader makes the node a learner, and the old incarnation loses its vote. The learner
// catches up from the Raft log or a snapshot and is then promoted to voter.
//
// The leader also removes nodes that are being decommissioned. If the leader itself is being decommissioned,
// it first transfers leadership. However, the leader may never receive the node list that marks it for
// removal, because Raft group 0, which replicates that list, may remove the node first. Followers therefore
// also request a transfer from a leader that is being decommissioned.
//
// During a move, the leader adds each placed node in the same way. It removes a former voter only when there
// are more voters than placed nodes, or when that voter is down and its replacement has caught up.
//
// The leader proposes a change only after the previous change and an entry of the current term are committed.
// A majority of the remaining voters must also be reachable. A new leader first makes sure that its
// placement is current, because it would otherwise undo the moves of the previous leader.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <memory>
#include <optional>
#include <string_view>

#include "esc/base/units.h"
#include "esc/obs/log.h"
#include "esc/raft/configuration.h"

namespace esc::replica {

struct RaftGroupState;
class Leadership;
class Membership;
class Peers;

class Admission {
 public:
  Admission(RaftGroupState& group, const Leadership& leadership,
            const std::unique_ptr<Membership>& membership, const std::unique_ptr<Peers>& peers)
      : group_(group), leadership_(leadership), membership_(membership), peers_(peers) {}

  std::uint32_t do_work(Nanos now);
  // See the functions of RaftGroup with the same names.
  void confirm_placement(Term term) { confirmed_term_ = term; }
  [[nodiscard]] bool awaits_placement() const;

 private:
  // Removes a member that is leaving the cluster. Returns true if it took any action.
  bool dismiss(Nanos now);
  // Removes a member that the placement omits, once the Raft group can do without it. The result is as above.
  bool remove_unplaced(Nanos now);
  bool remove(NodeId node, std::string_view cause, Nanos now);
  bool yield_leadership(std::string_view why, Nanos now);
  // Returns true if the placement is known to be current. Otherwise, requests a confirmation.
  [[nodiscard]] bool may_change_members();
  // On a follower, requests leadership from a departing leader.
  std::uint32_t ask_to_lead(Nanos now);
  // Proposes the next membership change for `node`, if one is needed. Returns true if it proposed one.
  bool evaluate(NodeId node, Nanos now);
  [[nodiscard]] bool may_be_taken_in(NodeId node);
  bool propose(const raft::ConfigurationChange& change, std::string_view cause, std::string_view next);
  [[nodiscard]] bool majority_without(NodeId node, Nanos now) const;
  [[nodiscard]] bool responds(NodeId member, Nanos now) const;
  [[nodiscard]] bool caught_up(NodeId node) const;

  RaftGroupState& group_;
  const Leadership& leadership_;
  const std::unique_ptr<Membership>& membership_;
  const std::unique_ptr<Peers>& peers_;
  std::optional<Term> confirmed_term_;  // unset if the Raft group needs no confirmation
  Term unconfirmed_term_;               // the last term in which a change had to wait for one
  Nanos next_check_ = 0;
  // The node whose incarnation was replaced last. Replacements are rate-limited, because two processes that
  // claim the same node id would otherwise replace each other continuously.
  NodeId replaced_last_;
  Nanos replaced_at_ = 0;
  Nanos yield_leadership_at_ = 0;
  Nanos ask_at_ = 0;  // when to request leadership; 0 if the leader is not departing
  obs::LogLimiter wait_limiter_{.burst = 1, .interval = 10 * kSecond};
};

}  // namespace esc::replica
