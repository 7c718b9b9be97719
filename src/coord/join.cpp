// Handles JoinGroup and the join phase of a classic rebalance.
#include <algorithm>
#include <set>

#include "classic_groups.h"

namespace esc::coord {

using wire::ErrorCode;

namespace {

std::uint64_t join_bytes(const Member& member) {
  std::uint64_t bytes = 64 + member.id.size() + member.client_id.size();
  for (const Protocol& each : member.protocols) bytes += 8 + each.name.size() + each.metadata.size();
  return bytes;
}

}  // namespace

ErrorCode ClassicGroups::check_join(const Joining& joining, const ClassicGroup* group) {
  const wire::JoinGroupRequest& request = joining.request;
  if (const ErrorCode code = check_join_fields(options_, request); code != ErrorCode::none) return code;
  if (group == nullptr && !request.member_id.empty()) return ErrorCode::unknown_member_id;
  if (group != nullptr && !accepts(*group, request.member_id)) {
    ledger_.rejections().members.add(group->id);
    return ErrorCode::group_max_size_reached;
  }
  if (!supports(group, request)) return ErrorCode::inconsistent_group_protocol;
  // The metadata of all members must fit in half a command, leaving the rest for the assignments.
  std::uint64_t bytes = request_bytes(request) + joining.context.client_id.size();
  if (group != nullptr) {
    for (const auto& [id, member] : group->members) {
      if (id != request.member_id) bytes += join_bytes(member);
    }
  }
  return bytes > options_.command_bytes_max / 2 ? ErrorCode::group_max_size_reached : ErrorCode::none;
}

bool ClassicGroups::accepts(const ClassicGroup& group, std::string_view member) const {
  const std::size_t max = options_.group_members_max;
  if (group.members.size() + group.pending.size() >= 2 * max + 1) return group.members.contains(member);
  if (group.phase == Phase::empty) return true;
  const auto known = group.members.find(member);
  if (group.phase != Phase::preparing) return known != group.members.end() || group.members.size() < max;
  // Count only members with a pending join, because the others may never rejoin.
  if (known != group.members.end() && known->second.join != 0) return true;
  const auto waiting =
      std::ranges::count_if(group.members, [](const auto& each) { return each.second.join != 0; });
  return static_cast<std::size_t>(waiting) < max;
}

// Returns true if the request has the group's protocol type, which the first member sets, and a protocol that
// all members support.
bool ClassicGroups::supports(const ClassicGroup* group, const wire::JoinGroupRequest& request) {
  if (request.protocol_type.empty() || request.protocols.empty() || request.protocols.size() > kProtocolsMax)
    return false;
  if (group == nullptr || group->phase == Phase::empty) return true;
  if (group->protocol_type != request.protocol_type) return false;
  return std::ranges::any_of(request.protocols, [&](const auto& wanted) {
    return std::ranges::all_of(group->members, [&](const auto& member) {
      if (member.first == request.member_id) return true;
      return std::ranges::any_of(member.second.protocols,
                                 [&](const Protocol& protocol) { return protocol.name == wanted.name; });
    });
  });
}

void ClassicGroups::join(const Joining& joining) {
  const wire::JoinGroupRequest& request = joining.request;
  ClassicGroup* group = find(request.group_id);
  if (const ErrorCode code = check_join(joining, group); code != ErrorCode::none) {
    ledger_.respond(joining.token, code, request.member_id);
    if (group != nullptr) settle(*group);
    return;
  }
  if (group == nullptr && ledger_.rejects_new_group(request.group_id))
    return ledger_.respond(joining.token, ErrorCode::group_max_size_reached, request.member_id);
  if (group == nullptr) group = &ledger_.activate<ClassicGroup>(request.group_id);
  if (request.member_id.empty()) {
    join_new(*group, joining);
  } else {
    join_known(*group, joining);
  }
  if (group->phase == Phase::preparing) try_complete_join(*group);
  settle(*group);
}

void ClassicGroups::join_new(ClassicGroup& group, const Joining& joining) {
  const auto& instance = joining.request.group_instance_id;
  std::string id = joining.new_member_id();
  if (instance) {
    if (group.instances.contains(*instance)) return replace_static(group, joining, std::move(id));
    return add_member(group, joining, std::move(id));
  }
  if (joining.context.version < 4) return add_member(group, joining, std::move(id));
  // KIP-394: a client that fails before it reads its id leaves only a pending id behind.
  const Nanos deadline = ledger_.deadline_in(joining.request.session_timeout_ms);
  group.pending[id] = deadline;
  ledger_.arm(group, deadline);
  ledger_.respond(joining.token, ErrorCode::member_id_required, id);
}

void ClassicGroups::join_known(ClassicGroup& group, const Joining& joining) {
  const wire::JoinGroupRequest& request = joining.request;
  if (const auto pending = group.pending.find(request.member_id); pending != group.pending.end()) {
    group.pending.erase(pending);
    return add_member(group, joining, std::string(request.member_id));
  }
  const ErrorCode code = group.check_member(request.member_id, request.group_instance_id);
  if (code != ErrorCode::none) return ledger_.respond(joining.token, code, request.member_id);
  ClassicMember& member = group.members.find(request.member_id)->second;
  const bool same = member.protocols == to_protocols(request);
  switch (group.phase) {
    case Phase::preparing: return update_member(group, member, joining);
    case Phase::completing:
      // The member may have missed its JoinGroup response.
      if (same) break;
      update_member(group, member, joining);
      return prepare(group);
    case Phase::stable:
      if (same && group.leader != member.id) break;
      update_member(group, member, joining);
      return prepare(group);
    case Phase::empty:
    case Phase::assigning:
    case Phase::reconciling:
    case Phase::dead: return ledger_.respond(joining.token, ErrorCode::unknown_member_id, request.member_id);
  }
  ledger_.respond(group.join_response(joining.token, member.id, group.phase == Phase::completing));
  begin_session(group, member);
}

void ClassicGroups::add_member(ClassicGroup& group, const Joining& joining, std::string id) {
  const wire::JoinGroupRequest& request = joining.request;
  if (group.members.empty()) group.protocol_type = request.protocol_type;
  if (group.leader.empty()) group.leader = id;
  ClassicMember& member = group.members[id];
  member.id = id;
  member.client_id = joining.context.client_id;
  member.client_host = joining.context.client_host;
  if (request.group_instance_id) {
    member.instance = std::string(*request.group_instance_id);
    group.instances[*member.instance] = id;
  }
  member.fresh = true;
  update_member(group, member, joining);
  member.deadline = ledger_.now() + options_.new_member_timeout;
  ledger_.arm(group, member.deadline);
  if (group.phase == Phase::preparing) group.member_added = true;
  if (group.phase != Phase::preparing) prepare(group);
}

void ClassicGroups::update_member(ClassicGroup& group, ClassicMember& member, const Joining& joining) {
  member.session_timeout_ms = joining.request.session_timeout_ms;
  member.rebalance_timeout_ms = joining.rebalance_timeout_ms();
  member.protocols = to_protocols(joining.request);
  // A new join supersedes the member's pending one, which the client has abandoned.
  ledger_.respond(member.join, ErrorCode::rebalance_in_progress, member.id);
  member.join = joining.token;
  if (!member.fresh) begin_session(group, member);
}

// Handles a static member that rejoins without its member id (KIP-345). It keeps its assignment, and the
// group rebalances only if the selected protocol changes.
void ClassicGroups::replace_static(ClassicGroup& group, const Joining& joining, std::string id) {
  const std::string instance(*joining.request.group_instance_id);
  const std::string old_id = group.instances[instance];
  const std::string old_leader = group.leader;
  auto node = group.members.extract(old_id);
  ledger_.respond(node.mapped().join, ErrorCode::fenced_instance_id, old_id);
  ledger_.respond(node.mapped().sync, ErrorCode::fenced_instance_id);
  node.key() = id;
  node.mapped().id = id;
  node.mapped().join = node.mapped().sync = 0;
  ClassicMember& member = group.members.insert(std::move(node)).position->second;
  group.instances[instance] = id;
  if (group.leader == old_id) group.leader = id;
  member.client_id = joining.context.client_id;
  member.client_host = joining.context.client_host;
  update_member(group, member, joining);
  begin_session(group, member);
  if (group.phase == Phase::preparing) return;
  if (group.phase == Phase::completing || choose_protocol(group) != group.protocol_name)
    return prepare(group);
  member.join = 0;
  Completion completion{.kind = Completion::Kind::static_join,
                        .token = joining.token,
                        .group = group.id,
                        .member = id,
                        .leader = old_leader,
                        .skip_supported = joining.context.version >= 9};
  store_generation(group, std::move(completion));
}

// --- Rebalance ---

void ClassicGroups::prepare(ClassicGroup& group) {
  const bool from_empty = group.phase == Phase::empty;
  if (group.phase == Phase::completing) {
    for (auto& [id, member] : group.members) {
      respond_to_sync(group, member, std::exchange(member.sync, 0), ErrorCode::rebalance_in_progress);
      member.assignment.clear();
    }
  }
  group.phase = Phase::preparing;
  group.storing = false;
  group.sync_deadline = kNever;
  group.initial_until = 0;
  group.member_added = false;
  std::int32_t timeout_ms = 0;
  for (const auto& [id, member] : group.members)
    timeout_ms = std::max(timeout_ms, member.rebalance_timeout_ms);
  const Nanos timeout = Nanos{timeout_ms} * kMillisecond;
  group.join_deadline = ledger_.now() + timeout;
  if (from_empty && options_.initial_rebalance_delay > 0) {
    // KIP-134: wait for further members, because they usually start together.
    group.initial_until = ledger_.now() + std::max(timeout, options_.initial_rebalance_delay);
    group.join_deadline = ledger_.now() + options_.initial_rebalance_delay;
  }
}

void ClassicGroups::try_complete_join(ClassicGroup& group) {
  if (group.initial_until != 0 || !group.pending.empty()) return;
  const bool all = std::ranges::all_of(group.members, [](const auto& each) { return each.second.join != 0; });
  if (all) complete_join(group);
}

// Ends the join phase when all members have joined or on timeout. Removes dynamic members that did not
// rejoin.
void ClassicGroups::complete_join(ClassicGroup& group) {
  std::vector<std::string> gone;
  for (const auto& [id, member] : group.members) {
    if (member.join == 0 && !member.instance) gone.push_back(id);
  }
  for (const std::string& id : gone) erase_member(group, id);
  group.initial_until = 0;
  if (group.members.empty()) return become_empty(group);
  const auto leader = group.members.find(group.leader);
  if (leader == group.members.end() || leader->second.join == 0) {
    const auto joined =
        std::ranges::find_if(group.members, [](const auto& each) { return each.second.join != 0; });
    if (joined == group.members.end()) {
      // only absent static members remain; wait for their sessions to expire
      group.join_deadline = ledger_.deadline_in(group.members.begin()->second.rebalance_timeout_ms);
      return;
    }
    group.leader = joined->first;
  }
  ++group.generation;
  ++ledger_.stats().rebalances;
  group.protocol_name = choose_protocol(group);
  group.phase = Phase::completing;
  group.join_deadline = kNever;
  std::int32_t timeout_ms = 0;
  for (auto& [id, member] : group.members) {
    if (member.join != 0) ledger_.respond(group.join_response(std::exchange(member.join, 0), id, true));
    member.fresh = false;
    member.sync_pending = true;
    member.assignment.clear();
    begin_session(group, member);
    timeout_ms = std::max(timeout_ms, member.rebalance_timeout_ms);
  }
  group.sync_deadline = ledger_.deadline_in(timeout_ms);
}

void ClassicGroups::become_empty(ClassicGroup& group) {
  group.phase = Phase::empty;
  group.join_deadline = group.sync_deadline = kNever;
  group.leader.clear();
  group.protocol_name.clear();
  if (ledger_.state().find(group.id) == nullptr && group.in_flight == 0)
    return;  // the group was never stored
  ++group.generation;
  store_generation(group, {});
}

// Returns the protocol that most members prefer among those that all members support.
std::string ClassicGroups::choose_protocol(const ClassicGroup& group) {
  std::map<std::string_view, std::size_t> known;
  for (const auto& [id, member] : group.members) {
    std::set<std::string_view> listed;  // a member may list a protocol twice
    for (const Protocol& protocol : member.protocols)
      if (listed.insert(protocol.name).second) ++known[protocol.name];
  }
  std::map<std::string, std::size_t> votes;
  for (const auto& [id, member] : group.members) {
    for (const Protocol& protocol : member.protocols) {
      if (known[protocol.name] != group.members.size()) continue;
      ++votes[protocol.name];
      break;
    }
  }
  const auto best = std::ranges::max_element(votes, {}, [](const auto& vote) { return vote.second; });
  return best == votes.end() ? std::string() : best->first;
}

}  // namespace esc::coord
