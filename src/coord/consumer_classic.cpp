// Classic members of KIP-848 consumer groups, and online conversion between the two group types.
//
//   classic group  -- a KIP-848 member joins ----------->  ConsumerGroup
//                  <-- the last KIP-848 member leaves ---
//
// A classic member converges on its target like any other member. The heartbeat response makes it rejoin when
// its assignment must change. Its subscription reports the partitions that it owns, and the SyncGroup
// response carries its new assignment.
#include <algorithm>

#include "consumer_groups.h"

namespace esc::coord {

using wire::ErrorCode;

namespace {

// Classic members need a protocol in common, or the group could not become a classic group again.
bool shares_protocol(const ConsumerGroup& group, const wire::JoinGroupRequest& request) {
  return std::ranges::any_of(request.protocols, [&](const auto& wanted) {
    return std::ranges::all_of(group.members, [&](const auto& each) {
      const LiveConsumer& member = each.second;
      return !member.classic() || member.id == request.member_id ||
             std::ranges::find(member.protocols, wanted.name, &Protocol::name) != member.protocols.end();
    });
  });
}

ErrorCode check_classic(const ConsumerGroup& group, std::string_view id,
                        const std::optional<std::string_view>& instance, std::int32_t generation) {
  if (const ErrorCode code = group.check_instance(id, instance); code != ErrorCode::none) return code;
  const auto member = group.members.find(id);
  if (member == group.members.end() || !member->second.classic()) return ErrorCode::unknown_member_id;
  return member->second.epoch == generation ? ErrorCode::none : ErrorCode::illegal_generation;
}

// Encodes the member's assignment in the version of its subscription.
std::vector<std::byte> assignment_of(const ConsumerMember& member, const Topics& topics) {
  const auto& metadata = member.protocols.front().metadata;
  const auto version = metadata.size() < 2 ? std::int16_t{0} : load_be<std::int16_t>(metadata.data());
  return write_assignment(member.assigned, version, topics);
}

// Kafka Streams, for example, sends its tasks as user data, which the coordinator's assignments lack. Some
// clients also attach user data to the standard assignors, but work without it.
bool needs_own_assignor(const Member& member, std::string_view assignor, const Topics& topics) {
  const bool is_standard = assignor == "range" || assignor == "roundrobin" || assignor == "sticky" ||
                           assignor == "cooperative-sticky";
  return !is_standard && has_user_data(member.assignment, topics);
}

}  // namespace

// --- Requests ---

bool ConsumerGroups::join(ConsumerGroup& group, const Joining& joining) {
  if (group.members.empty()) {
    downgrade(group);
    return false;
  }
  const wire::JoinGroupRequest& request = joining.request;
  const auto reject = [&](ErrorCode code, std::string_view id) {
    ledger_.respond(joining.token, code, id);
    return true;
  };
  std::string id(request.member_id);
  if (const ErrorCode code = check_join_fields(options_, request); code != ErrorCode::none)
    return reject(code, id);
  if (request_bytes(request) > options_.command_bytes_max / 4)
    return reject(ErrorCode::group_max_size_reached, id);
  const bool fits = request.protocol_type == kConsumerType && request.protocols.size() <= kProtocolsMax &&
                    shares_protocol(group, request);
  const auto subscription = fits ? read_subscription(request.protocols[0].metadata, topics_) : std::nullopt;
  if (!subscription) return reject(ErrorCode::inconsistent_group_protocol, id);
  if (!group.may_assign(topics_)) return reject(ErrorCode::coordinator_load_in_progress, id);
  const auto& instance = request.group_instance_id;
  const auto owner = instance ? group.instances.find(*instance) : group.instances.end();
  if (id.empty()) {
    id = joining.new_member_id();
    if (!instance && joining.context.version >= 4) return reject(ErrorCode::member_id_required, id);
  } else if (owner != group.instances.end() && owner->second != id) {
    return reject(ErrorCode::fenced_instance_id, id);
  }
  if (owner != group.instances.end() && !group.members.find(owner->second)->second.classic()) {
    // The replaced member may be the last KIP-848 member, so the group type may change.
    remove_members(group, {std::string(owner->second)});
    return false;
  }
  add_classic(group, joining, id, *subscription);
  return true;
}

void ConsumerGroups::add_classic(ConsumerGroup& group, const Joining& joining, const std::string& id,
                                 const Subscription& subscription) {
  const wire::JoinGroupRequest& request = joining.request;
  std::vector<std::string> gone;
  const std::size_t before = group.members.size();
  const auto admitted = admit(group, id, request.group_instance_id, true, gone);
  if (!admitted) return ledger_.respond(joining.token, admitted.error().code, request.member_id);
  LiveConsumer& member = **admitted;
  member.client_id = joining.context.client_id;
  member.client_host = joining.context.client_host;
  member.session_timeout_ms = request.session_timeout_ms;
  member.rebalance_timeout_ms = joining.rebalance_timeout_ms();
  member.protocols = to_protocols(request);
  member.rack = subscription.rack;
  if (group.subscribe(member, subscription.topics, "", nullptr, topics_) || group.members.size() > before)
    ++group.epoch;
  follow_topics(group);
  (void)group.reconcile(member, &subscription.owned);
  store(group, {&member}, gone);
  begin_session(group, member);
  member.act_until = kNever;
  expect_action(group, member);  // the member must send SyncGroup
  Response result;
  result.token = joining.token;
  result.generation = member.epoch;
  result.protocol_type = kConsumerType;
  result.protocol_name = member.protocols.front().name;
  result.member_id = member.id;
  ledger_.respond_after_commit(std::move(result));
}

void ConsumerGroups::sync(Token token, ConsumerGroup& group, const wire::SyncGroupRequest& request) {
  const ErrorCode code =
      check_classic(group, request.member_id, request.group_instance_id, request.generation_id);
  if (code != ErrorCode::none) return ledger_.respond(token, code);
  LiveConsumer& member = group.members.find(request.member_id)->second;
  const Protocol& protocol = member.protocols.front();
  if (request.protocol_type.value_or(kConsumerType) != kConsumerType ||
      request.protocol_name.value_or(protocol.name) != protocol.name)
    return ledger_.respond(token, ErrorCode::inconsistent_group_protocol);
  begin_session(group, member);
  if (member.epoch < group.assigned_epoch && member.revoking.empty())
    return ledger_.respond(token, ErrorCode::rebalance_in_progress);
  member.act_until = kNever;
  Response result;
  result.token = token;
  result.protocol_type = kConsumerType;
  result.protocol_name = protocol.name;
  result.assignment = assignment_of(member, topics_);
  ledger_.respond_after_commit(std::move(result));
}

ErrorCode ConsumerGroups::heartbeat(ConsumerGroup& group, const wire::HeartbeatRequest& request) {
  const ErrorCode code =
      check_classic(group, request.member_id, request.group_instance_id, request.generation_id);
  if (code != ErrorCode::none) return code;
  follow_topics(group);
  LiveConsumer& member = group.members.find(request.member_id)->second;
  begin_session(group, member);
  if (member.epoch == group.assigned_epoch && member.revoking.empty() && !group.can_gain(member))
    return ErrorCode::none;
  expect_action(group, member);  // the member must rejoin
  return ErrorCode::rebalance_in_progress;
}

ErrorCode ConsumerGroups::leave(ConsumerGroup& group, const wire::LeaveGroupRequest& request,
                                std::int16_t version, std::vector<ErrorCode>& codes) {
  std::vector<std::string> gone;
  const auto leave_one = [&](std::string_view id, const std::optional<std::string_view>& instance) {
    const auto owner = instance ? group.instances.find(*instance) : group.instances.end();
    if (instance && owner == group.instances.end()) return ErrorCode::unknown_member_id;
    if (instance && !id.empty() && owner->second != id) return ErrorCode::fenced_instance_id;
    const auto member = group.members.find(instance ? std::string_view(owner->second) : id);
    if (member == group.members.end() || std::ranges::find(gone, member->first) != gone.end())
      return ErrorCode::unknown_member_id;
    gone.push_back(member->first);
    return ErrorCode::none;
  };
  ErrorCode all = ErrorCode::none;
  if (version < 3) all = leave_one(request.member_id, std::nullopt);
  for (const auto& member : request.members)
    codes.push_back(leave_one(member.member_id, member.group_instance_id));
  if (!gone.empty()) remove_members(group, gone);
  return all;
}

// --- Conversion between group types ---

std::expected<ConsumerGroup*, Rejection> ConsumerGroups::upgrade(ClassicGroup& classic) {
  StoredGroup stored;
  stored.generation = classic.generation;
  for (const auto& [id, member] : classic.members) {
    const auto chosen = std::ranges::find(member.protocols, classic.protocol_name, &Protocol::name);
    const Protocol& protocol = chosen == member.protocols.end() ? member.protocols.front() : *chosen;
    auto subscription =
        classic.protocol_type == kConsumerType ? read_subscription(protocol.metadata, topics_) : std::nullopt;
    if (!subscription) {
      classic_.settle(classic);
      return std::unexpected(
          Rejection{ErrorCode::inconsistent_group_protocol,
                    "the group has classic members that do not use the standard consumer protocol"});
    }
    if (needs_own_assignor(member, protocol.name, topics_)) {
      classic_.settle(classic);
      return std::unexpected(Rejection{
          ErrorCode::group_id_not_found,
          "the group has classic members with a custom assignor; stop them, or use another group id"});
    }
    ConsumerMember& taken = stored.consumers[id];
    static_cast<Member&>(taken) = member;
    taken.assigned = read_assignment(member.assignment, topics_);
    taken.assignment.clear();
    taken.topics = std::move(subscription->topics);
    taken.rack = std::move(subscription->rack);
    taken.epoch = taken.previous_epoch = classic.generation;
  }
  classic_.fail_requests(classic, ErrorCode::rebalance_in_progress);
  ConsumerGroup& kept = restore(classic.id, stored);
  std::vector<const ConsumerMember*> members;
  for (const auto& [id, member] : kept.members) members.push_back(&member);
  store(kept, members, {});
  return &kept;
}

void ConsumerGroups::downgrade(ConsumerGroup& group) {
  std::vector<Member> members;
  for (const auto& [id, member] : group.members)
    members.emplace_back(member).assignment = assignment_of(member, topics_);
  classic_.adopt(group.id, group.epoch, members);
}

}  // namespace esc::coord
