#include "leader_hints.h"

#include <algorithm>

#include "../core/request_fields.h"
#include "../core/waiting_calls.h"
#include "client_address.h"

namespace esc::broker {

void LeaderHints::note(Request& request, RaftGroupId group, wire::ErrorCode code,
                       wire::LeaderIdAndEpoch& leader) {
  const bool sought = code == wire::ErrorCode::not_leader_or_follower;
  if (!sought && code != wire::ErrorCode::fenced_leader_epoch) return;
  const auto notes = request.memory.allocate<LeaderHint>(1);
  if (notes.data() == nullptr) return;  // the client falls back to Metadata
  notes[0] = {.group = group, .leader = &leader, .sought = sought, .next = request.pending_leader_hints};
  request.pending_leader_hints = notes.data();
}

void LeaderHints::begin(Wait& wait, Request& request, void (*send_response)(LeaderHints&, Request&)) {
  wait.request = &request;
  wait.unknown = request.pending_leader_hints;
  wait.since = context_.env().clock.now();
  wait.send_response = send_response;
  if (!wait.patient || is_over(wait, wait.since)) return send_response(*this, request);
  waiting_.push_back(wait);
}

bool LeaderHints::is_known(RaftGroupId group, Nanos now) const {
  const RaftGroupView& view = context_.cluster().group(group);
  return view.leader != NodeId(0) || view.lost_at == 0 ||
         now - view.lost_at >= context_.options().leader_timeout;
}

bool LeaderHints::all_known(Nanos now) const {
  std::uint32_t id = 0;
  while (id < context_.options().groups && is_known(RaftGroupId(id), now)) ++id;
  return id == context_.options().groups;
}

bool LeaderHints::is_over(Wait& wait, Nanos now) const {
  const auto is_found = [&](const LeaderHint& note) {
    const bool here = context_.cluster().group(note.group).leader == context_.options().node;
    return !note.sought || (is_known(note.group, now) && (!here || now - wait.since >= kUpdateDelay));
  };
  while (wait.unknown != nullptr && is_found(*wait.unknown)) wait.unknown = wait.unknown->next;
  return wait.unknown == nullptr || wait.request->connection == nullptr;
}

std::uint32_t LeaderHints::do_work(Nanos now) {
  return poll_waiting_calls(waiting_, [&](Wait& wait) {
    const bool over = is_over(wait, now);
    if (over) wait.send_response(*this, *wait.request);  // frees `wait`
    return over;
  });
}

std::span<const wire::NodeEndpoint> LeaderHints::name_leaders(Request& request) const {
  const ClusterView& cluster = context_.cluster();
  const auto endpoints = request.memory.allocate<wire::NodeEndpoint>(cluster.nodes().size());
  if (endpoints.data() == nullptr) return {};
  std::size_t count = 0;
  for (const LeaderHint* note = request.pending_leader_hints; note != nullptr; note = note->next) {
    // A restarted node can win an election while it still counts as gone, because its link for Raft group 0
    // comes up separately. The response carries its address, so the client does not need it from metadata.
    const NodeView* const node = cluster.find_node(cluster.group(note->group).leader);
    const auto address = node == nullptr ? std::nullopt : address_for(request, node->record);
    if (!address) continue;
    *note->leader = {to_wire(node->record.node),
                     static_cast<std::int32_t>(cluster.group(note->group).term.value())};
    const auto named = endpoints.first(count);
    if (std::ranges::find(named, note->leader->leader_id, &wire::NodeEndpoint::node_id) != named.end())
      continue;
    wire::NodeEndpoint& endpoint = endpoints[count++];
    endpoint = {note->leader->leader_id, address->host, address->port, std::nullopt};
    if (!node->record.rack.empty()) endpoint.rack = node->record.rack;
  }
  return endpoints.first(count);
}

}  // namespace esc::broker
