#include "catalog_guard.h"

#include <algorithm>
#include <utility>

namespace esc::replica {

void CatalogGuard::adopt_fence(Fence fence) {
  fence_ = fence;
  adopted_at_ = context_.env.clock.since_boot();
  context_.listener.on_catalog_fence();
}

// If the controller has confirmed a lower fence since, the catalog has lost part of its history.
bool CatalogGuard::reached_fence() const {
  return !state_.fence || *state_.fence >= fence_ || state_.confirmed_at > adopted_at_ ||
         context_.is_injected(InjectedBug::leads_below_fence);
}

std::optional<Fence> CatalogGuard::next_fence(const raft::Configuration& members) const {
  if (!state_.fence || *state_.fence == fence_) return std::nullopt;
  const auto informed = std::ranges::count_if(state_.nodes, [&](const CatalogState::Node& node) {
    return members.is_voter(node.id) && node.fence >= *state_.fence;
  });
  return std::cmp_greater_equal(informed, members.majority()) ? state_.fence : std::nullopt;
}

bool CatalogGuard::has_lease() const {
  return context_.env.clock.since_boot() < state_.lease_until;
}

// A full disk would stop the producers. The fence still covers every change that was acknowledged.
bool CatalogGuard::may_apply_retention(const raft::Configuration& members) const {
  return has_lease() || context_.is_injected(InjectedBug::retention_without_lease) ||
         std::ranges::any_of(state_.nodes, [&](const CatalogState::Node& node) {
           return node.disk_is_low && members.is_voter(node.id);
         });
}

LeaseState CatalogGuard::lease_of(NodeId node) const {
  const auto found = std::ranges::find(state_.nodes, node, &CatalogState::Node::id);
  return found == state_.nodes.end() ? LeaseState::changing : found->lease;
}

}  // namespace esc::replica
