// What a replica needs to know about the catalogs of its own node and of the other nodes
// (docs/decisions/0072-catalog-fences.md). The defaults restrict nothing, as on a single node.
#pragma once

#include <cstdint>
#include <optional>
#include <vector>

#include "esc/base/feature_level.h"
#include "esc/base/fence.h"
#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::replica {

struct CatalogState {
  // The last report of one node.
  struct Node {
    NodeId id{};
    Fence fence{};  // of the catalog that the node offers
    LeaseState lease = LeaseState::changing;
    bool disk_is_low = false;

    bool operator==(const Node&) const = default;
  };

  FeatureLevel level{};          // the feature level of the cluster, as far as this node knows
  bool current = true;           // see broker::ClusterView::current()
  std::optional<Fence> fence{};  // the fence of the catalog that all cores have applied
  // Both times are io::Clock::since_boot(). The controller's catalog had `fence` at some time after the
  // first.
  Nanos confirmed_at = 0;
  Nanos lease_until = INT64_MAX;
  std::vector<Node> nodes{};  // includes this node
};

}  // namespace esc::replica
