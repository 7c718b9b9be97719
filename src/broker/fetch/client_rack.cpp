#include "client_rack.h"

#include <algorithm>

#include "../cluster/client_address.h"
#include "esc/base/fixed_vector.h"

namespace esc::broker {

ClientRack ClientRack::of(const CoreContext& context, Request& request, std::string_view rack) {
  if (rack.empty()) return {};
  const ClusterView& cluster = context.cluster();
  const NodeView* const own = cluster.find_node(context.options().node);
  const std::string_view own_rack = own == nullptr ? std::string_view() : own->record.rack;
  ClientRack found{.in_use = !own_rack.empty(), .has_this_node = own_rack == rack, .others = {}};
  if (found.has_this_node) return found;
  const auto room = request.memory.allocate<NodeId>(cluster.nodes().size());
  if (room.data() == nullptr) return found;  // the leader serves the client
  std::size_t count = 0;
  for (const NodeView& node : cluster.nodes()) {
    if (node.record.rack == rack && !node.gone && !node.record.leaving && address_for(request, node.record))
      room[count++] = node.record.node;
  }
  found.others = room.first(count);
  return found;
}

NodeId ClientRack::follower_for(const replica::RaftGroup& group, PartitionId partition) const {
  if (others.empty()) return NodeId(0);
  FixedVector<NodeId, raft::kPeersMax> followers;
  for (const raft::Progress& peer : group.core().peers()) {
    if (std::ranges::find(others, peer.node) != others.end() && group.can_serve_reads(peer))
      followers.push_back(peer.node);
  }
  return followers.empty() ? NodeId(0) : followers[partition.value() % followers.size()];
}

}  // namespace esc::broker
