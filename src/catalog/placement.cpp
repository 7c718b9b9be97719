#include "esc/catalog/placement.h"

#include <algorithm>
#include <iterator>

#include "esc/wire/api/node_status.h"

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

std::vector<RaftGroupId> groups_in_use(const Catalog& catalog, const NodeOptions& options,
                                       const std::function<bool(RaftGroupId)>& had_leader) {
  const Topic* const canary = catalog.find(wire::kCanaryTopic);
  const auto catalog_uses = [&](RaftGroupId id) {
    return !catalog.contents(id).by_factor.empty() ||
           (catalog.placement(id) != nullptr && !catalog.is_new_child(id)) ||
           (canary != nullptr && std::ranges::count(canary->partitions, id, &PartitionAssignment::group) > 0);
  };
  std::vector<RaftGroupId> groups;
  for (RaftGroupId id(0); id.value() < options.groups; ++id) {
    if (id.value() < options.first_groups() || had_leader(id) || catalog_uses(id)) groups.push_back(id);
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
  const Placement* const placement = catalog.placement(group);
  const LeaderPreference* const chosen = catalog.leader_preference(group);
  if (placement != nullptr && !placement->nodes.empty()) {
    order = placement->nodes;
    std::ranges::copy_if(placement->holders, std::back_inserter(order),
                         [placement](NodeId node) { return !placement->includes(node); });
  } else if (chosen == nullptr && staying > 0) {
    std::rotate(order.begin(), order.begin() + std::ptrdiff_t{group.value()} % staying,
                order.begin() + staying);
  }
  if (chosen != nullptr)
    std::ranges::stable_sort(order, {},
                             [chosen](NodeId node) { return std::ranges::find(chosen->nodes, node); });
  return order;
}

std::vector<NodeId> placed_nodes(const Placement& placement, std::span<const NodeRecord> nodes) {
  std::vector<NodeId> placed;
  for (const NodeRecord& node : nodes) {
    if (!node.leaving && placement.includes(node.node)) placed.push_back(node.node);
  }
  return placed;
}

bool is_on_all_nodes(const Catalog& catalog, RaftGroupId group) {
  const Placement* const placement = catalog.placement(group);
  return placement == nullptr || placement->nodes.empty();
}

std::size_t placed_count(const Catalog& catalog, std::size_t nodes, RaftGroupId group) {
  return is_on_all_nodes(catalog, group) ? nodes : catalog.placement(group)->nodes.size();
}

bool is_placed(const Catalog& catalog, RaftGroupId group, NodeId node) {
  const Placement* const placement = catalog.placement(group);
  return catalog.nodes().stays(node) && (placement == nullptr || placement->includes(node));
}

}  // namespace esc::catalog
