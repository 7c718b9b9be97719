#include "load_search.h"

#include "leader_search.h"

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
      : cluster_(cluster),
        copying_(std::ranges::any_of(cluster.usable(), &NodeLoad::receives)),
        mean_(cluster.mean_load()),
        leaders_(possible_leaders(cluster)) {}

  void consider(const Transfer& move) {
    const auto& [group, from, to] = move;
    if (from->load <= (1 + kTolerance) * mean_ && to->load >= (1 - kTolerance) * mean_) return;
    const double gap = from->load - to->load;
    if (gap <= kGainMin * mean_ || !move.can_move()) return;
    if (group->weight_on(*to) > gap - kGainMin * mean_) return consider_split(*group, gap);
    // A node above the mean would probably have to pass the replica on, so it waits for the running copies.
    if (group->rests || to->receives || group->leader->sends || to->replica_of(group->id) != nullptr ||
        (copying_ && to->load >= mean_)) {
      result.delayed = group;
      return;
    }
    if (result.move && move.load_gain() <= result.move->load_gain()) return;
    if (from->load <= kKeepsUpTo * mean_ && costs_a_leader(cluster_, move, leaders_))
      return consider_split(*group, gap);
    result.move = move;
  }

  LoadFindings result;

 private:
  void consider_split(GroupLoad& group, double gap) {
    if (gap > kTolerance * mean_ && group.partitions > 1 && group.bytes >= kSplitBytesMin &&
        (result.too_large == nullptr || group.bytes < result.too_large->bytes))
      result.too_large = &group;
  }

  ClusterLoad& cluster_;
  bool copying_;
  double mean_;
  std::size_t leaders_;
};

}  // namespace

LoadFindings even_out_load(ClusterLoad& cluster) {
  LoadSearch search(cluster);
  for (GroupLoad& group : cluster.groups()) {
    if (!group.has_weight() || group.moving()) continue;
    for (NodeLoad* const from : group.nodes) {
      for (NodeLoad* const to : cluster.usable()) search.consider({&group, from, to});
    }
  }
  return search.result;
}

}  // namespace esc::catalog
