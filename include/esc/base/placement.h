// The nodes that have the replicas of one Raft group (docs/decisions/0067-replica-moves.md). The catalog
// stores the placement, and the leader of the Raft group changes the members to match it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string_view>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc {

// A split raises the term of its child by this much. Nodes with an old catalog advertise the parent's later
// terms as the leader epoch, and Java clients ignore a lower epoch.
inline constexpr std::uint64_t kChildTermsAhead = 1 << 16;

// A committed configuration without learners, as the leader of the Raft group reported it. It is usually the
// one with which the last move ended.
struct SettledMembers {
  Term term{};                                // of that leader; 0 if there is no report yet
  Index index{};                              // a committed index at which the configuration is in force
  std::vector<std::uint64_t> incarnations{};  // of the voters, in the order of their node ids
  bool operator==(const SettledMembers&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.term, self.index, self.incarnations); }
};

// The cause of a move. The planner gives all but the first (docs/decisions/0070-planner.md).
enum class MoveReason : std::uint8_t { manual, repair, decommission, stalled, factor, rack, balance, leader };

[[nodiscard]] constexpr std::string_view to_string(MoveReason reason) {
  switch (reason) {
    case MoveReason::manual: return "manual";
    case MoveReason::repair: return "repair";
    case MoveReason::decommission: return "decommission";
    case MoveReason::stalled: return "stalled move";
    case MoveReason::factor: return "replication factor";
    case MoveReason::rack: return "rack";
    case MoveReason::balance: return "balance";
    case MoveReason::leader: return "leader balance";
  }
  return "unknown";
}

struct Placement {
  std::vector<NodeId> nodes{};    // the preferred leader first; empty selects every node of the cluster
  std::vector<NodeId> former{};   // the nodes before the move in progress; empty if there is none
  std::vector<NodeId> holders{};  // `former`, and the earlier targets of a move that was redirected
  Index since{};                  // the catalog index at which `nodes` was set
  SettledMembers settled{};
  MoveReason reason = MoveReason::manual;  // of the last move
  WallMs moved_at = 0;                     // when the last move began; 0 if there was none
  bool operator==(const Placement&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.nodes, self.former, self.holders, self.since, self.settled, self.reason, self.moved_at);
  }

  [[nodiscard]] bool moving() const { return !former.empty(); }
  // Returns true if a move is in progress, and the node had no replica before it.
  [[nodiscard]] bool is_newcomer(NodeId node) const {
    return moving() && std::ranges::count(former, node) == 0;
  }
  [[nodiscard]] bool includes(NodeId node) const {
    return nodes.empty() || std::ranges::find(nodes, node) != nodes.end();
  }
};

}  // namespace esc
