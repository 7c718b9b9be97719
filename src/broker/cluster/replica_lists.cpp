#include "replica_lists.h"

#include <algorithm>

#include "client_address.h"

namespace esc::broker {
namespace {

// Uses the leader's report. Without a report, every reachable node counts as in sync.
bool is_in_sync(const ClusterView& cluster, RaftGroupId group, const NodeView& node) {
  const std::vector<NodeId>& known = cluster.group(group).in_sync;
  return !node.gone && (known.empty() || std::ranges::find(known, node.record.node) != known.end());
}

Replicas list(const ClusterView& cluster, RaftGroupId group, std::span<std::int32_t> room) {
  const std::vector<NodeId>& replicas = cluster.replicas(group);
  const auto all = room.first(replicas.size());
  std::ranges::transform(replicas, all.begin(), to_wire);
  std::size_t in_sync = 0;
  std::size_t offline = 0;
  for (const NodeView& node : cluster.nodes()) {
    if (std::ranges::find(replicas, node.record.node) == replicas.end()) continue;
    const std::int32_t id = to_wire(node.record.node);
    // In-sync nodes fill from the front and offline nodes from the back. A lagging node is in neither list.
    if (is_in_sync(cluster, group, node)) room[all.size() + in_sync++] = id;
    if (node.gone) room[room.size() - ++offline] = id;
  }
  return {.all = all, .in_sync = room.subspan(all.size(), in_sync), .offline = room.last(offline)};
}

}  // namespace

bool names_every_replica(const ClusterView& cluster, RaftGroupId group, std::span<const std::int32_t> ids) {
  return std::ranges::is_permutation(cluster.replicas(group), ids, {}, to_wire);
}

std::span<const Replicas> list_replicas(const ClusterView& cluster, Request& request) {
  std::size_t each = 0;
  for (RaftGroupId id(0); id.value() < cluster.group_count(); ++id)
    each = std::max(each, 2 * cluster.replicas(id).size());
  const auto lists = request.memory.allocate<Replicas>(cluster.group_count());
  const auto room = request.memory.allocate<std::int32_t>(each * cluster.group_count());
  if (lists.data() == nullptr || room.data() == nullptr) return {};
  for (std::uint32_t id = 0; id < lists.size(); ++id) {
    lists[id] = list(cluster, RaftGroupId(id), room.subspan(each * id, each));
    const NodeView* const leader = cluster.find_node(cluster.leader(RaftGroupId(id)));
    lists[id].leader_is_advertised = leader == nullptr || address_for(request, leader->record).has_value();
  }
  return lists;
}

}  // namespace esc::broker
