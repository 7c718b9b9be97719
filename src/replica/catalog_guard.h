// Keeps a replica from acting on an outdated catalog (docs/decisions/0072-catalog-fences.md). It holds the
// committed fence of the Raft log, and compares it with the state of the node's catalog.
//
// Threading: the Raft group's CPU core.
#pragma once

#include <optional>

#include "esc/raft/configuration.h"
#include "esc/replica/catalog_state.h"
#include "raft_group_context.h"

namespace esc::replica {

class CatalogGuard {
 public:
  explicit CatalogGuard(const RaftGroupContext& context) : context_(context) {}

  void set_state(const CatalogState& state) { state_ = state; }
  // Takes the fence of a committed entry, a checkpoint or a snapshot.
  void adopt_fence(Fence fence);
  [[nodiscard]] Fence fence() const { return fence_; }

  [[nodiscard]] bool reached_fence() const;
  [[nodiscard]] bool may_lead() const { return state_.current && reached_fence(); }
  // Returns the node's fence if the Raft log has another one, and a majority of the voters have that catalog.
  [[nodiscard]] std::optional<Fence> next_fence(const raft::Configuration& members) const;

  [[nodiscard]] bool has_lease() const;
  [[nodiscard]] bool may_apply_retention(const raft::Configuration& members) const;
  [[nodiscard]] LeaseState lease_of(NodeId node) const;

 private:
  const RaftGroupContext& context_;
  CatalogState state_;
  Fence fence_;
  Nanos adopted_at_ = 0;  // io::Clock::since_boot()
};

}  // namespace esc::replica
