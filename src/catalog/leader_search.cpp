#include "leader_search.h"

#include <functional>
#include <iterator>
#include <map>
#include <set>
#include <span>
#include <vector>

namespace esc::catalog {
namespace {

using Leaderships = std::map<NodeId, std::vector<GroupLoad*>>;

Leaderships leaderships(ClusterLoad& cluster) {
  Leaderships led;
  for (GroupLoad& group : cluster.groups()) {
    if (group.has_weight()) led[group.nodes.front()->id].push_back(&group);
  }
  return led;
}

using Matching = std::map<NodeId, const GroupLoad*>;

// Finds a node for the Raft group by an augmenting path, and returns true if there is one.
bool match(const GroupLoad& group, Matching& matching, std::set<NodeId>& seen) {
  for (const NodeLoad* const node :
       std::span(group.nodes).first(group.keeps_leader ? 1 : group.nodes.size())) {
    if (!seen.insert(node->id).second) continue;
    const auto taken = matching.find(node->id);
    if (taken != matching.end() && !match(*taken->second, matching, seen)) continue;
    matching[node->id] = &group;
    return true;
  }
  return false;
}

// Returns the Raft groups whose leaders lead another one, or can get another one by a chain of transfers.
std::vector<GroupLoad*> spare_leaderships(Leaderships& led) {
  std::vector<GroupLoad*> spare;
  std::set<NodeId> seen;
  const auto add_those_of = [&](NodeId node) {
    if (!seen.insert(node).second) return;
    std::ranges::remove_copy_if(led[node], std::back_inserter(spare), &GroupLoad::keeps_leader);
  };
  for (const auto& [node, groups] : led) {
    if (groups.size() > 1) add_those_of(node);
  }
  for (std::size_t at = 0; at < spare.size(); ++at) {
    for (const NodeLoad* const node : spare[at]->nodes) add_those_of(node->id);
  }
  return spare;
}

// The mean changes with the move if the disks of the two nodes differ.
bool overloads(const ClusterLoad& cluster, const Transfer& move) {
  const double arrives = move.group->weight_on(*move.to);
  const double added = arrives - move.group->weight_on(*move.from);
  const double mean = cluster.mean_load() + added / static_cast<double>(cluster.usable().size());
  return move.to->load + arrives > kTakesUpTo * mean;
}

}  // namespace

std::size_t possible_leaders(ClusterLoad& cluster) {
  Matching matching;
  std::set<NodeId> seen;  // a node that has failed one search fails the next, until the matching changes
  for (const GroupLoad& group : cluster.groups()) {
    if (group.has_weight() && match(group, matching, seen)) seen.clear();
  }
  return matching.size();
}

// The two nodes may have no Raft group in common, so the search follows chains of Raft groups, breadth first.
// It returns the last step of the chain.
std::optional<Transfer> even_out_leaders(ClusterLoad& cluster) {
  Leaderships led = leaderships(cluster);
  NodeSet busiest = cluster.usable();
  std::ranges::stable_sort(busiest, std::greater(),
                           [&](const NodeLoad* node) { return led[node->id].size(); });
  for (NodeLoad* const first : busiest) {
    const std::size_t most = led[first->id].size();
    if (most < led[busiest.back()->id].size() + 2) break;
    NodeSet reached{first};
    std::set<NodeId> seen{first->id};
    for (std::size_t at = 0; at < reached.size(); ++at) {
      for (GroupLoad* const group : led[reached[at]->id]) {
        if (group->keeps_leader) continue;
        for (NodeLoad* const next : group->nodes) {
          if (led[next->id].size() + 2 <= most) return Transfer{group, reached[at], next};
          if (seen.insert(next->id).second) reached.push_back(next);
        }
      }
    }
  }
  return std::nullopt;
}

std::optional<Transfer> move_for_leadership(ClusterLoad& cluster) {
  Leaderships led = leaderships(cluster);
  const std::vector<GroupLoad*> spare = spare_leaderships(led);
  std::optional<Transfer> best;
  for (NodeLoad* const to : cluster.usable()) {
    if (!led[to->id].empty()) continue;
    for (GroupLoad* const group : spare) {
      for (NodeLoad* const from : group->nodes) {
        const Transfer move{group, from, to};
        if (move.can_move() && !overloads(cluster, move) && (!best || move.load_gain() > best->load_gain()))
          best = move;
      }
    }
  }
  return best;
}

bool costs_a_leader(ClusterLoad& cluster, const Transfer& move, std::size_t leaders_before) {
  NodeLoad*& replica = *std::ranges::find(move.group->nodes, move.from);
  replica = move.to;
  const std::size_t after = possible_leaders(cluster);
  replica = move.from;
  return after < leaders_before;
}

}  // namespace esc::catalog
