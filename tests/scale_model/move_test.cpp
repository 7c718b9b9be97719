// Models the move of a replica. Two nodes keep their replicas, and either may lead. The third replica moves
// from node 0 to node 1, back, and to node 1 again. The last placement drains node 0. Every node has its own
// copy of the catalog, which may be old.
#include "search.h"

namespace esc::scale_model {
namespace {

struct Move {
  enum class Bug : u8 {
    none,
    voter_removed_first,
    placement_alone_deletes,
    old_report_deletes,
    new_leader_does_not_ask,
    any_report_ends_drain
  };
  enum Role : u8 { outside, learner, voter };
  struct Node {
    u8 placement = 0;  // in the node's catalog
    bool has_replica = false;
    // True if its log has a configuration that is newer than every report that omits the node.
    bool newer_than_reports = false;
  };
  struct Member {
    Role role = outside;
    bool current_incarnation = false;  // the configuration names the replica that the node has now
    bool omitted_by_report = false;
  };

  static constexpr u8 kDrain = 3;
  static constexpr const char* kVoterDeleted = "a voter has deleted its data";
  static constexpr const char* kTwoVoters = "the Raft group has only two voters";
  static constexpr const char* kUnlistedMember = "a node that has left the cluster is a member";
  static constexpr const char* kUndone = "an old placement undoes a newer one";

  Bug bug = Bug::none;
  u8 placement = 0;       // in the committed catalog
  bool unlisted = false;  // node 0 has left the node list
  u8 leader = 0;
  u8 known_by[2] = {};  // the placement in the catalog of each possible leader
  bool asked = true;    // the leader has heard from the controller in its term
  Member members[2] = {{voter, true, false}, {outside, false, true}};
  Node nodes[2] = {{0, true, true}, {}};
  u8 omitting_reports = 0;  // the reports that omit node 0, with one bit per placement of their sender
  u8 newest_used = 0;
  bool undone = false;

  static int placed_node(int number) { return number % 2; }

  void change(int x, Role role) {
    undone = undone || known_by[leader] < newest_used;
    newest_used = known_by[leader];
    members[x].role = role;
    members[x].current_incarnation = role != outside;
    if (role != outside) return;
    members[x].omitted_by_report = true;
    nodes[x].newer_than_reports = false;
  }

  void next(Steps<Move>& steps) const {
    if (placement < kDrain) ++steps.add("the controller commits placement {}", placement + 1).placement;
    for (const int l : {0, 1}) {
      if (known_by[l] < placement) ++steps.add("possible leader {} gets the next placement", l).known_by[l];
    }
    Move& elected = steps.add_fault("the other possible leader is elected");
    elected.leader ^= 1;
    elected.asked = bug == Bug::new_leader_does_not_ask;
    if (!asked) {
      Move& n = steps.add("the leader asks the controller and catches up");
      n.asked = true;
      n.known_by[leader] = placement;
    }
    if (members[0].role == outside)
      steps.add("the leader's report omits node 0").omitting_reports |= small(1 << known_by[leader]);
    if (placement == kDrain && omitting_reports >> (bug == Bug::any_report_ends_drain ? 0 : kDrain) != 0)
      steps.add("node 0 leaves the node list").unlisted = true;
    for (const int x : {0, 1}) {
      node_steps(steps, x);
      if (asked) leader_steps(steps, x);
    }
  }

  void node_steps(Steps<Move>& steps, int x) const {
    const Node& node = nodes[x];
    const bool placed = placed_node(node.placement) == x;
    const bool omitted =
        bug == Bug::placement_alone_deletes ||
        (members[x].omitted_by_report && (!node.newer_than_reports || bug == Bug::old_report_deletes));
    if (node.placement < placement) ++steps.add("node {} gets the next placement", x).nodes[x].placement;
    if (placed && !node.has_replica)
      steps.add("node {} creates a blank replica", x).nodes[x].has_replica = true;
    if (members[x].current_incarnation) steps.add("node {} catches up", x).nodes[x].newer_than_reports = true;
    if (node.has_replica && !placed && omitted) {
      Move& n = steps.add("node {} deletes its replica", x);
      n.nodes[x] = {.placement = node.placement};
      n.members[x].current_incarnation = false;
    }
  }

  void leader_steps(Steps<Move>& steps, int x) const {
    const Member& member = members[x];
    if (placed_node(known_by[leader]) != x) {
      const bool replaced = members[1 - x].role == voter || bug == Bug::voter_removed_first;
      if (member.role == learner || (member.role == voter && replaced))
        steps.add("the leader removes node {}", x).change(x, outside);
    } else if (nodes[x].has_replica && !member.current_incarnation) {
      steps.add("the leader adds node {} as a learner", x).change(x, learner);
    } else if (member.role == learner && member.current_incarnation && nodes[x].newer_than_reports) {
      steps.add("the leader promotes node {}", x).change(x, voter);
    }
  }

  [[nodiscard]] const char* violation() const {
    for (const Member& member : members) {
      if (member.role == voter && !member.current_incarnation) return kVoterDeleted;
    }
    if (members[0].role != voter && members[1].role != voter) return kTwoVoters;
    if (unlisted && members[0].role != outside) return kUnlistedMember;
    return undone ? kUndone : nullptr;
  }
  [[nodiscard]] bool goal() const { return unlisted && members[1].role == voter && !nodes[0].has_replica; }
};

TEST(MoveModel, a_replica_moves_and_a_node_drains_with_three_voters_throughout) {
  expect_no_violation(Move(), 71'320);
}

TEST(MoveModel, each_injected_bug_causes_its_violation) {
  using enum Move::Bug;
  expect_violations<Move>({{voter_removed_first, Move::kTwoVoters},
                           {placement_alone_deletes, Move::kVoterDeleted},
                           {old_report_deletes, Move::kVoterDeleted},
                           {new_leader_does_not_ask, Move::kUndone},
                           {any_report_ends_drain, Move::kUnlistedMember}});
}

}  // namespace
}  // namespace esc::scale_model
