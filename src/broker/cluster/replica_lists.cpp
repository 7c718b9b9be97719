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
  const std::vector<NodeView>& nodes = cluster.nodes();
  const auto all = room.first(nodes.size());
  std::ranges::transform(cluster.replicas(group), all.begin(), to_wire);
  std::size_t in_sync = 0;
  std::size_t offline = 0;
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    const std::int32_t id = to_wire(nodes[i].record.node);
    // In-sync nodes fill from the front and offline nodes from the back. A lagging node is in neither list.
    if (is_in_sync(cluster, group, nodes[i])) room[nodes.size() + in_sync++] = id;
    if (nodes[i].gone) room[room.size() - ++offline] = id;
  }
  return {.all = all, .in_sync = room.subspan(nodes.size(), in_sync), .offline = room.last(offline)};
}

}  // namespace

bool names_every_node(const ClusterView& cluster, std::span<const std::int32_t> ids) {
  const auto named = [&](const NodeView& node) {
    return std::ranges::count(ids, to_wire(node.record.node)) == 1;
  };
  return ids.size() == cluster.nodes().size() && std::ranges::all_of(cluster.nodes(), named);
}

std::span<const Replicas> list_replicas(const ClusterView& cluster, Request& request) {
  const std::size_t each = 2 * cluster.nodes().size();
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
