// Assigns the replicas of a node to its data cores (docs/decisions/0055-raft-groups-at-run-time.md).
//
// The result depends only on the arguments, so each core keeps its own copy. No file depends on the core, and
// a restart may choose another one.
#pragma once

#include <cstdint>
#include <functional>
#include <vector>

#include "esc/base/ids.h"

namespace esc::shard {

// The Raft groups that a node leads by default: those whose id modulo `nodes` is `rank`.
struct LeaderShare {
  std::uint32_t rank = 0;
  std::uint32_t nodes = 1;
};

class RaftGroupPlacement {
 public:
  explicit RaftGroupPlacement(std::uint32_t cores) : loads_(cores) {}

  // Places the Raft groups from size() to `groups` - 1. The others keep their cores.
  void extend(std::uint32_t groups, LeaderShare share);
  // Gives the Raft group a less loaded core, for a node that has only some Raft groups. `present` tells
  // which. The first `initial` Raft groups count less, because they usually have only coordinators in such a
  // cluster. Returns false if the core stays the same.
  bool relieve(RaftGroupId id, std::uint32_t initial, const std::function<bool(RaftGroupId)>& present);
  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(cores_.size()); }
  // Returns core 0 for Raft group 0 and for an unknown id.
  [[nodiscard]] CoreId core_of(RaftGroupId id) const {
    return id.value() < cores_.size() ? cores_[id.value()] : CoreId(0);
  }
  [[nodiscard]] std::vector<RaftGroupId> groups_of(CoreId core) const;

 private:
  std::vector<CoreId> cores_;         // indexed by Raft group id
  std::vector<std::uint32_t> loads_;  // indexed by core
};

}  // namespace esc::shard
