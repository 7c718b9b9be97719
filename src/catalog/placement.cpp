#include "esc/catalog/placement.h"

#include <algorithm>

namespace esc::catalog {

NodeList nodes_of(const Catalog& catalog, const NodeOptions& options) {
  if (!catalog.nodes().nodes.empty()) return catalog.nodes();
  if (options.nodes.empty()) return {.nodes = {{.node = options.node}}, .removed = {}};
  return {.nodes = options.nodes, .removed = {}};
}

RaftGroupCount group_count(const Catalog& catalog, const NodeOptions& options) {
  if (catalog.groups().groups != 0) return catalog.groups();
  return {.groups = options.groups, .later = options.later_groups};
}

std::vector<NodeId> replicas_of(const Catalog& catalog, std::span<const NodeRecord> nodes,
                                RaftGroupId group) {
  std::vector<NodeId> order;
  for (const bool leaving : {false, true}) {
    for (const NodeRecord& node : nodes)
      if (node.leaving == leaving) order.push_back(node.node);
  }
  const std::ptrdiff_t staying = std::ranges::count(nodes, false, &NodeRecord::leaving);
  if (const LeaderPreference* const chosen = catalog.leader_preference(group)) {
    const auto place = [chosen](NodeId node) { return std::ranges::find(chosen->nodes, node); };
    std::ranges::stable_sort(order, {}, place);
  } else if (staying > 0) {
    std::rotate(order.begin(), order.begin() + std::ptrdiff_t{group.value()} % staying,
                order.begin() + staying);
  }
  return order;
}

}  // namespace esc::catalog
