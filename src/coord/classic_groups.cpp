// Activates and destroys classic groups, and completes their commands.
#include "classic_groups.h"

#include <algorithm>

#include "consumer_protocol.h"

namespace esc::coord {

using wire::ErrorCode;

ConsumerGroupView ClassicGroup::view() const {
  ConsumerGroupView view{summary(), generation, protocol_name, leader};
  for (const auto& [name, member] : members) view.members.push_back(member);
  return view;
}

Nanos ClassicGroup::earliest_deadline() const {
  Nanos earliest = std::min(join_deadline, sync_deadline);
  for (const auto& [name, deadline] : pending) earliest = std::min(earliest, deadline);
  for (const auto& [name, member] : members) earliest = std::min(earliest, member.deadline);
  return earliest;
}

ErrorCode ClassicGroup::check_member(std::string_view member,
                                     const std::optional<std::string_view>& instance) const {
  if (const ErrorCode code = check_instance(member, instance); code != ErrorCode::none) return code;
  return members.contains(member) ? ErrorCode::none : ErrorCode::unknown_member_id;
}

Response ClassicGroup::join_response(Token token, const std::string& member, bool with_members) const {
  Response result{.token = token,
                  .generation = generation,
                  .protocol_type = protocol_type,
                  .protocol_name = protocol_name,
                  .leader = leader,
                  .member_id = member};
  if (!with_members || member != leader) return result;
  for (const auto& [name, each] : members) {
    const auto chosen = std::ranges::find(each.protocols, protocol_name, &Protocol::name);
    result.members.push_back(
        {name, each.instance, chosen == each.protocols.end() ? std::vector<std::byte>{} : chosen->metadata});
  }
  return result;
}

// --- Groups ---

ClassicGroup* ClassicGroups::find(std::string_view id) {
  if (auto* const group = group_as<ClassicGroup>(ledger_.active(id))) return group;
  const StoredGroup* const stored = ledger_.state().find(id);
  return stored == nullptr ? nullptr : &restore(id, *stored);
}

void ClassicGroups::restore_member(ClassicGroup& group, const Member& member) {
  ClassicMember& restored = group.members[member.id];
  static_cast<Member&>(restored) = member;
  if (member.instance) group.instances[*member.instance] = member.id;
  begin_session(group, restored);
}

ClassicGroup& ClassicGroups::restore(std::string_view id, const StoredGroup& stored) {
  auto& group = ledger_.activate<ClassicGroup>(id);
  group.phase = stored.members.empty() ? Phase::empty : Phase::stable;
  group.generation = stored.generation;
  group.protocol_type = stored.protocol_type;
  group.protocol_name = stored.protocol_name;
  group.leader = stored.leader;
  for (const auto& [name, member] : stored.members) restore_member(group, member);
  return group;
}

void ClassicGroups::adopt(std::string_view id, std::int32_t generation, const std::vector<Member>& members) {
  auto& group = ledger_.activate<ClassicGroup>(id);
  group.generation = generation;
  group.protocol_type = kConsumerType;
  for (const Member& member : members) restore_member(group, member);
  if (!members.empty()) {
    group.phase = Phase::stable;
    group.leader = group.members.begin()->first;
    group.protocol_name = choose_protocol(group);
    store_generation(group, {});
    prepare(group);
  }
  settle(group);
}

void ClassicGroups::settle(ClassicGroup& group) {
  if (group.phase == Phase::empty && group.members.empty() && group.pending.empty() && group.in_flight == 0)
    return ledger_.deactivate(group);
  ledger_.arm(group, std::min(group.join_deadline, group.sync_deadline));
}

void ClassicGroups::fail_requests(const ClassicGroup& group, ErrorCode code) {
  for (const auto& [id, member] : group.members) {
    ledger_.respond(member.join, code, id);
    ledger_.respond(member.sync, code);
  }
}

// --- Commands ---

void ClassicGroups::complete(ClassicGroup* group, const Completion& completion, ErrorCode code) {
  if (completion.kind == Completion::Kind::static_join) return finish_static_join(group, completion, code);
  if (completion.kind != Completion::Kind::generation || group == nullptr ||
      group->phase != Phase::completing || group->generation != completion.generation)
    return;
  if (code == ErrorCode::none) return finish_generation(*group);
  reset_assignments(*group, code);
}

void ClassicGroups::finish_static_join(const ClassicGroup* group, const Completion& completion,
                                       ErrorCode code) {
  if (group == nullptr || !group->members.contains(completion.member)) code = ErrorCode::unknown_member_id;
  if (code != ErrorCode::none) return ledger_.respond(completion.token, code, completion.member);
  Response result = group->join_response(completion.token, completion.member, completion.skip_supported);
  // Before v9, a returning leader gets its old id as leader, so that it computes no assignment.
  if (!completion.skip_supported) result.leader = completion.leader;
  result.skip_assignment = completion.skip_supported && group->leader == completion.member;
  ledger_.respond(std::move(result));
}

}  // namespace esc::coord
