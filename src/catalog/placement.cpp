#include "esc/catalog/placement.h"

#include <algorithm>

namespace esc::catalog {

const std::vector<NodeRecord>& listed_nodes(const Catalog& catalog, const NodeOptions& options) {
  return catalog.nodes().nodes.empty() ? options.nodes : catalog.nodes().nodes;
}

NodeList nodes_of(const Catalog& catalog, const NodeOptions& options) {
  NodeList list{.nodes = listed_nodes(catalog, options), .removed = catalog.nodes().removed};
  if (list.nodes.empty()) list.nodes.push_back(options.own_record());
  return list;
}

RaftGroupCount group_count(const Catalog& catalog, const NodeOptions& options) {
  if (catalog.groups().groups != 0) return catalog.groups();
  return {.groups = options.groups, .later = options.later_groups};
}

std::vector<RaftGroupId> groups_in_use(const NodeOptions& options,
                                       const std::function<bool(RaftGroupId)>& had_leader) {
  std::vector<RaftGroupId> groups;
  for (RaftGroupId id(0); id.value() < options.groups; ++id) {
    if (id.value() < options.first_groups() || had_leader(id)) groups.push_back(id);
  }
  return groups;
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
