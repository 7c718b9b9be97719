#include "esc/shard/raft_group_placement.h"

#include <algorithm>

namespace esc::shard {
namespace {

// A leader also validates batches and sends them to followers and consumers.
constexpr std::uint32_t kLeaderLoad = 3;
constexpr std::uint32_t kFollowerLoad = 1;

}  // namespace

void RaftGroupPlacement::extend(std::uint32_t groups, LeaderShare share) {
  const auto leads = [share](std::uint32_t id) { return id % share.nodes == share.rank; };
  std::vector<std::uint32_t> added;
  for (std::uint32_t id = size(); id < groups; ++id) added.push_back(id);
  // If replicas must share cores, leaders get the free ones.
  if (groups > loads_.size())
    std::ranges::stable_partition(added, [&](std::uint32_t id) { return id == 0 || leads(id); });
  cores_.resize(groups);
  for (const std::uint32_t id : added) {
    const auto least = std::ranges::min_element(loads_);
    *least += leads(id) ? kLeaderLoad : kFollowerLoad;
    cores_[id] = CoreId(static_cast<std::uint32_t>(least - loads_.begin()));
  }
}

std::vector<RaftGroupId> RaftGroupPlacement::groups_of(CoreId core) const {
  std::vector<RaftGroupId> groups;
  for (RaftGroupId id(0); id.value() < size(); ++id) {
    if (core_of(id) == core) groups.push_back(id);
  }
  return groups;
}

}  // namespace esc::shard
