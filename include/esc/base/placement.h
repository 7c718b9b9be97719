// The nodes that have the replicas of one Raft group (docs/decisions/0067-replica-moves.md). The catalog
// stores the placement, and the leader of the Raft group changes the members to match it.
#pragma once

#include <algorithm>
#include <cstdint>
#include <vector>

#include "esc/base/feature_level.h"
#include "esc/base/ids.h"

namespace esc {

inline constexpr FeatureLevel kLevelOfPlacements{4};

// A committed configuration without learners, as the leader of the Raft group reported it. It is usually the
// one with which the last move ended.
struct SettledMembers {
  Term term{};                                // of that leader; 0 if there is no report yet
  Index index{};                              // a committed index at which the configuration is in force
  std::vector<std::uint64_t> incarnations{};  // of the voters, in the order of their node ids
  bool operator==(const SettledMembers&) const = default;
  static void describe(auto& fields, auto& self) { fields(self.term, self.index, self.incarnations); }
};

struct Placement {
  std::vector<NodeId> nodes{};    // the preferred leader first; empty selects every node of the cluster
  std::vector<NodeId> former{};   // the nodes before the move in progress; empty if there is none
  std::vector<NodeId> holders{};  // `former`, and the earlier targets of a move that was redirected
  Index since{};                  // the catalog index at which `nodes` was set
  SettledMembers settled{};
  bool operator==(const Placement&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.nodes, self.former, self.holders, self.since, self.settled);
  }

  [[nodiscard]] bool moving() const { return !former.empty(); }
  [[nodiscard]] bool includes(NodeId node) const {
    return nodes.empty() || std::ranges::find(nodes, node) != nodes.end();
  }
};

}  // namespace esc
