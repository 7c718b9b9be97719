// The limits and the default for the number of Raft groups (docs/decisions/0011-raft-group-count.md).
#pragma once

#include <algorithm>
#include <cstdint>

namespace esc::catalog {

// The highest number to which splits can bring a cluster.
inline constexpr std::uint32_t kRaftGroupsMax = 256;
// The highest number that RaiseRaftGroupCount accepts. Each such Raft group starts on every node.
inline constexpr std::uint32_t kRaisedRaftGroupsMax = 64;
// Each Raft group has its own WAL and peer connections, so more of them make writes and messages smaller.
inline constexpr std::uint32_t kRaftGroupsRecommendedMax = 12;

// Returns the number of Raft groups for a new cluster whose smallest node has `cores` data cores. If the
// cluster grows, the result is a multiple of `nodes`, so that all nodes lead equally many.
[[nodiscard]] constexpr std::uint32_t raft_groups_for(std::uint32_t bootstrapped, std::uint32_t cores,
                                                      std::uint32_t nodes) {
  const std::uint32_t wanted = std::min(cores, kRaftGroupsRecommendedMax);
  return wanted <= bootstrapped ? bootstrapped : (wanted + nodes - 1) / nodes * nodes;
}

}  // namespace esc::catalog
