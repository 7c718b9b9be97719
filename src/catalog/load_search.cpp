#include "load_search.h"

#include <set>

namespace esc::catalog {
namespace {

// These are fractions of the mean load.
constexpr double kTolerance = 0.1;
constexpr double kGainMin = 0.05;  // so that small changes in size do not reverse a move
// A split cannot be undone, so a little data does not justify it.
constexpr std::int64_t kSplitBytesMin = kGiB;

class LoadSearch {
 public:
  explicit LoadSearch(ClusterLoad& cluster)
      : copying_(std::ranges::any_of(cluster.usable(), &NodeLoad::receives)) {
    for (const NodeLoad* const node : cluster.usable())
      mean_ += node->load / static_cast<double>(cluster.usable().size());
  }

  void consider(GroupLoad& group, NodeLoad& from, NodeLoad& to, bool may_move) {
    if (from.load <= (1 + kTolerance) * mean_ && to.load >= (1 - kTolerance) * mean_) return;
    const double gap = from.load - to.load;
    if (gap <= kGainMin * mean_ || to.stalls || group.is_on(to) || !group.fits_on(to) ||
        group.in_rack_of(to, &from) > group.in_rack_of(from, &from))
      return;
    if (group.weight_on(to) > gap - kGainMin * mean_) {
      if (gap > kTolerance * mean_ && group.partitions > 1 && group.bytes >= kSplitBytesMin &&
          (result.too_large == nullptr || group.bytes < result.too_large->bytes))
        result.too_large = &group;
      return;
    }
    // A node above the mean would probably have to pass the replica on, so it waits for the running copies.
    if (!may_move || to.receives || group.leader->sends || to.replica_of(group.id) != nullptr ||
        (copying_ && to.load >= mean_)) {
      result.delayed = &group;
      return;
    }
    const double leaves = group.weight_on(from);
    const double arrives = group.weight_on(to);
    const double gain =
        leaves * (2 * from.load - leaves) - arrives * (2 * to.load + arrives);  // in the squares
    if (result.move && gain <= gain_) return;
    gain_ = gain;
    result.move = {&group, &from, &to};
  }

  LoadFindings result;

 private:
  bool copying_;
  double mean_ = 0;
  double gain_ = 0;
};

}  // namespace

LoadFindings even_out_load(ClusterLoad& cluster, const MayChange& may_move) {
  LoadSearch search(cluster);
  for (GroupLoad& group : cluster.groups()) {
    if (!group.has_weight() || group.moving()) continue;
    const bool movable = may_move(group);
    for (NodeLoad* const from : group.nodes) {
      for (NodeLoad* const to : cluster.usable()) search.consider(group, *from, *to, movable);
    }
  }
  return search.result;
}

// The two nodes may have no Raft group in common, so the search follows chains of Raft groups, breadth first.
// It returns the last step of the chain.
std::optional<Transfer> even_out_leaders(ClusterLoad& cluster, const MayChange& may_change) {
  std::map<NodeId, std::vector<GroupLoad*>> led;
  for (GroupLoad& group : cluster.groups()) {
    if (group.has_weight()) led[group.nodes.front()->id].push_back(&group);
  }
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
        if (!may_change(*group)) continue;
        for (NodeLoad* const next : group->nodes) {
          if (led[next->id].size() + 2 <= most) return Transfer{group, reached[at], next};
          if (seen.insert(next->id).second) reached.push_back(next);
        }
      }
    }
  }
  return std::nullopt;
}

}  // namespace esc::catalog
