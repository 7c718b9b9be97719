// Handles SyncGroup, Heartbeat, LeaveGroup and session timeouts of classic groups.
#include <algorithm>

#include "classic_groups.h"

namespace esc::coord {

using wire::ErrorCode;

// --- SyncGroup ---

void ClassicGroups::sync(Token token, const wire::SyncGroupRequest& request) {
  ClassicGroup* const group = find(request.group_id);
  if (group == nullptr) return ledger_.respond(token, ErrorCode::unknown_member_id);
  const ErrorCode code = [&] {
    if (const ErrorCode member = group->check_member(request.member_id, request.group_instance_id);
        member != ErrorCode::none)
      return member;
    if (request.generation_id != group->generation) return ErrorCode::illegal_generation;
    const bool other_type = request.protocol_type && *request.protocol_type != group->protocol_type;
    const bool other_name = request.protocol_name && *request.protocol_name != group->protocol_name;
    if (other_type || other_name) return ErrorCode::inconsistent_group_protocol;
    return group->phase == Phase::preparing ? ErrorCode::rebalance_in_progress : ErrorCode::none;
  }();
  if (code != ErrorCode::none) {
    ledger_.respond(token, code);
    return settle(*group);
  }
  ClassicMember& member = group->members.find(request.member_id)->second;
  member.sync_pending = false;
  if (group->phase == Phase::stable) {
    begin_session(*group, member);
    respond_to_sync(*group, member, token, ErrorCode::none);
    return settle(*group);
  }
  respond_to_sync(*group, member, std::exchange(member.sync, token), ErrorCode::rebalance_in_progress);
  if (group->leader == member.id && !group->storing) {
    group->storing = true;
    for (auto& [id, each] : group->members) each.assignment.clear();
    for (const auto& assigned : request.assignments) {
      const auto owner = group->members.find(assigned.member_id);
      if (owner != group->members.end())
        owner->second.assignment.assign(assigned.assignment.begin(), assigned.assignment.end());
    }
    store_generation(
        *group, {.kind = Completion::Kind::generation, .group = group->id, .generation = group->generation});
    if (options_.injected_bug == InjectedBug::sync_before_commit) finish_generation(*group);
  }
  settle(*group);
}

void ClassicGroups::respond_to_sync(const ClassicGroup& group, const ClassicMember& member, Token token,
                                    ErrorCode code) {
  if (token == 0 || code != ErrorCode::none) return ledger_.respond(token, code);
  ledger_.respond({.token = token,
                   .protocol_type = group.protocol_type,
                   .protocol_name = group.protocol_name,
                   .assignment = member.assignment});
}

// Proposes the group's current generation, members and assignments.
void ClassicGroups::store_generation(ClassicGroup& group, Completion completion) {
  Generation stored{group.id, group.generation, group.protocol_type, group.protocol_name, group.leader, {}};
  for (const auto& [id, member] : group.members) stored.members.push_back(&member);
  std::vector<std::byte> command;
  encode_members(stored, command);
  completion.group = group.id;
  if (command.size() <= options_.command_bytes_max)
    return ledger_.propose(std::move(command), std::move(completion));
  complete(&group, completion, ErrorCode::group_max_size_reached);
}

// Sends the committed assignment to the waiting members.
void ClassicGroups::finish_generation(ClassicGroup& group) {
  group.storing = false;
  group.phase = Phase::stable;
  for (auto& [id, member] : group.members) {
    if (member.sync == 0) continue;
    respond_to_sync(group, member, std::exchange(member.sync, 0), ErrorCode::none);
    begin_session(group, member);
  }
}

// Fails the pending SyncGroup requests because the assignment could not be stored. The group keeps its state
// until the group leader retries or times out.
void ClassicGroups::reset_assignments(ClassicGroup& group, ErrorCode code) {
  group.storing = false;
  for (auto& [id, member] : group.members) {
    member.assignment.clear();
    if (member.sync == 0) continue;
    member.sync_pending = true;
    ledger_.respond(std::exchange(member.sync, 0),
                    id == group.leader ? code : ErrorCode::rebalance_in_progress);
  }
}

// --- Heartbeat and LeaveGroup ---

ErrorCode ClassicGroups::heartbeat(const wire::HeartbeatRequest& request) {
  ClassicGroup* const group = find(request.group_id);
  if (group == nullptr) return ErrorCode::unknown_member_id;
  ErrorCode code = group->check_member(request.member_id, request.group_instance_id);
  if (code == ErrorCode::none && request.generation_id != group->generation)
    code = ErrorCode::illegal_generation;
  if (code == ErrorCode::none) {
    begin_session(*group, group->members.find(request.member_id)->second);
    if (group->phase == Phase::preparing) code = ErrorCode::rebalance_in_progress;
  }
  settle(*group);
  return code;
}

ErrorCode ClassicGroups::leave(const wire::LeaveGroupRequest& request, std::int16_t version,
                               std::vector<ErrorCode>& members) {
  ClassicGroup* const group = find(request.group_id);
  const auto leave_one = [&](std::string_view id, const std::optional<std::string_view>& instance) {
    if (group == nullptr) return ErrorCode::unknown_member_id;
    if (id.empty() && instance) {  // admin clients send only the instance id
      const auto known = group->instances.find(*instance);
      if (known == group->instances.end()) return ErrorCode::unknown_member_id;
      remove_member(*group, std::string(known->second));
      return ErrorCode::none;
    }
    if (const auto pending = group->pending.find(id); pending != group->pending.end()) {
      group->pending.erase(pending);
      if (group->phase == Phase::preparing) try_complete_join(*group);
      return ErrorCode::none;
    }
    const ErrorCode code = group->check_member(id, instance);
    if (code == ErrorCode::none) remove_member(*group, std::string(id));
    return code;
  };
  if (version < 3) {
    const ErrorCode code = leave_one(request.member_id, std::nullopt);
    if (group != nullptr) settle(*group);
    return code;
  }
  for (const auto& member : request.members)
    members.push_back(leave_one(member.member_id, member.group_instance_id));
  if (group != nullptr) settle(*group);
  return ErrorCode::none;
}

void ClassicGroups::erase_member(ClassicGroup& group, const std::string& id) {
  const auto found = group.members.find(id);
  ClassicMember& member = found->second;
  // A new member may time out during a long rebalance. This error makes it rejoin.
  ledger_.respond(std::exchange(member.join, 0), ErrorCode::unknown_member_id);
  ledger_.respond(std::exchange(member.sync, 0), ErrorCode::unknown_member_id);
  if (member.instance) group.instances.erase(*member.instance);
  const bool leader = group.leader == id;
  group.members.erase(found);
  if (leader) group.leader = group.members.empty() ? std::string() : group.members.begin()->first;
}

void ClassicGroups::remove_member(ClassicGroup& group, const std::string& id) {
  erase_member(group, id);
  if (group.phase == Phase::stable || group.phase == Phase::completing) prepare(group);
  if (group.phase != Phase::preparing) return;
  if (group.members.empty() && group.pending.empty()) return become_empty(group);
  try_complete_join(group);
}

// --- Sessions ---

void ClassicGroups::begin_session(ClassicGroup& group, ClassicMember& member) {
  member.deadline = ledger_.deadline_in(member.session_timeout_ms);
  ledger_.arm(group, member.deadline);
}

void ClassicGroups::check_deadlines(ClassicGroup& group) {
  const std::size_t pending =
      std::erase_if(group.pending, [this](const auto& each) { return each.second <= ledger_.now(); });
  std::vector<std::string> expired;
  for (auto& [id, member] : group.members) {
    if (member.deadline > ledger_.now()) continue;
    const bool waits = !member.fresh && (member.join != 0 || member.sync != 0);
    if (waits) {
      begin_session(group, member);  // the member is waiting for the coordinator
    } else {
      expired.push_back(id);
    }
  }
  ledger_.stats().members_expired += expired.size();
  if ((group.phase == Phase::completing || group.phase == Phase::stable) &&
      group.sync_deadline <= ledger_.now()) {
    group.sync_deadline = kNever;
    for (const auto& [id, member] : group.members) {
      if (member.sync_pending && std::ranges::find(expired, id) == expired.end()) expired.push_back(id);
    }
  }
  for (const std::string& id : expired) {
    if (group.members.contains(id)) remove_member(group, id);
  }
  if (group.phase != Phase::preparing) return;
  if (pending > 0) try_complete_join(group);
  if (group.phase != Phase::preparing || group.join_deadline > ledger_.now()) return;
  if (group.initial_until > ledger_.now() && group.member_added) {
    group.member_added = false;
    group.join_deadline = std::min(ledger_.now() + options_.initial_rebalance_delay, group.initial_until);
    return;
  }
  complete_join(group);
}

}  // namespace esc::coord
