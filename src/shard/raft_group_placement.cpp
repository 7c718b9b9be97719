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

bool RaftGroupPlacement::relieve(RaftGroupId id, std::uint32_t initial,
                                 const std::function<bool(RaftGroupId)>& present) {
  std::vector<std::uint32_t> loads(loads_.size());
  bool has_all = true;
  for (RaftGroupId other(0); other.value() < size(); ++other) {
    if (!present(other))
      has_all = false;
    else if (other != id)
      loads[core_of(other).value()] += other.value() < initial ? kFollowerLoad : kLeaderLoad;
  }
  const auto least = std::ranges::min_element(loads);
  if (has_all || id == RaftGroupId(0) || loads[core_of(id).value()] == *least) return false;
  cores_[id.value()] = CoreId(static_cast<std::uint32_t>(least - loads.begin()));
  return true;
}

std::vector<RaftGroupId> RaftGroupPlacement::groups_of(CoreId core) const {
  std::vector<RaftGroupId> groups;
  for (RaftGroupId id(0); id.value() < size(); ++id) {
    if (core_of(id) == core) groups.push_back(id);
  }
  return groups;
}

}  // namespace esc::shard
