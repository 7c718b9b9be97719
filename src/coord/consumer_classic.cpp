// Classic members of KIP-848 consumer groups, and online conversion between the two group types.
//
//   classic group  -- a KIP-848 member joins ----------->  ConsumerGroup
//                  <-- the last KIP-848 member leaves ---
//
// A classic member converges on its target like any other member. The heartbeat response makes it rejoin when
// its assignment must change. Its subscription reports the partitions that it owns, and the SyncGroup
// response carries its new assignment.
#include <algorithm>

#include "consumer_group.h"
#include "consumer_protocol.h"
#include "joining.h"

namespace esc::coord {

using wire::ErrorCode;

namespace {

constexpr std::string_view kConsumerType = "consumer";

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
  if (instance) {
    const auto known = group.instances.find(*instance);
    if (known == group.instances.end()) return ErrorCode::unknown_member_id;
    if (known->second != id) return ErrorCode::fenced_instance_id;
  }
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

void Coordinator::join_consumers(ConsumerGroup& group, const Joining& joining) {
  const wire::JoinGroupRequest& request = joining.request;
  const auto reject = [&](ErrorCode code) { respond_to_member(joining.token, code, request.member_id); };
  if (const ErrorCode code = check_alone(request); code != ErrorCode::none) return reject(code);
  if (request_bytes(request) > options_.command_bytes_max / 4)
    return reject(ErrorCode::group_max_size_reached);
  const bool fits = request.protocol_type == kConsumerType && shares_protocol(group, request);
  const auto subscription = fits ? read_subscription(request.protocols[0].metadata, *topics_) : std::nullopt;
  if (!subscription) return reject(ErrorCode::inconsistent_group_protocol);
  if (!group.may_assign(*topics_)) return reject(ErrorCode::coordinator_load_in_progress);
  const auto& instance = request.group_instance_id;
  const auto owner = instance ? group.instances.find(*instance) : group.instances.end();
  std::string id(request.member_id);
  if (id.empty()) {
    id = std::string(instance ? *instance : joining.context.client_id) + "-" +
         std::string(joining.context.unique);
    if (!instance && joining.context.version >= 4)
      return respond_to_member(joining.token, ErrorCode::member_id_required, id);
  } else if (owner != group.instances.end() && owner->second != id) {
    return reject(ErrorCode::fenced_instance_id);
  }
  if (owner != group.instances.end() && !group.members.find(owner->second)->second.classic()) {
    // The replaced member may be the last KIP-848 member, so the group type may change.
    remove_consumers(group, {std::string(owner->second)}, joining.now);
    return join(joining.token, request, joining.context, joining.now);
  }
  std::vector<std::string> gone;
  const std::size_t before = group.members.size();
  const auto admitted = admit(group, id, instance, true, gone);
  if (!admitted) return reject(admitted.error().code);
  LiveConsumer& member = **admitted;
  member.client_id = joining.context.client_id;
  member.client_host = joining.context.client_host;
  member.session_timeout_ms = request.session_timeout_ms;
  member.rebalance_timeout_ms = joining.rebalance_timeout_ms();
  member.protocols = to_protocols(request);
  member.rack = subscription->rack;
  if (group.subscribe(member, subscription->topics, "", nullptr, *topics_) || group.members.size() > before)
    ++group.epoch;
  follow_topics(group, joining.now);
  (void)group.reconcile(member, &subscription->owned);
  store_consumers(group, {&member}, gone);
  begin_session(group, member, joining.now);
  member.act_until = kNever;
  expect_action(group, member, joining.now);  // the member must send SyncGroup
  Response result;
  result.token = joining.token;
  result.generation = member.epoch;
  result.protocol_type = kConsumerType;
  result.protocol_name = member.protocols.front().name;
  result.member_id = member.id;
  reply(std::move(result));
}

void Coordinator::sync_consumers(Token token, ConsumerGroup& group, const wire::SyncGroupRequest& request,
                                 Nanos now) {
  const ErrorCode code =
      check_classic(group, request.member_id, request.group_instance_id, request.generation_id);
  if (code != ErrorCode::none) return respond(token, code);
  LiveConsumer& member = group.members.find(request.member_id)->second;
  const Protocol& protocol = member.protocols.front();
  if (request.protocol_type.value_or(kConsumerType) != kConsumerType ||
      request.protocol_name.value_or(protocol.name) != protocol.name)
    return respond(token, ErrorCode::inconsistent_group_protocol);
  begin_session(group, member, now);
  if (member.epoch < group.assigned_epoch && member.revoking.empty())
    return respond(token, ErrorCode::rebalance_in_progress);
  member.act_until = kNever;
  Response result;
  result.token = token;
  result.protocol_type = kConsumerType;
  result.protocol_name = protocol.name;
  result.assignment = assignment_of(member, *topics_);
  reply(std::move(result));
}

ErrorCode Coordinator::heartbeat_consumers(ConsumerGroup& group, const wire::HeartbeatRequest& request,
                                           Nanos now) {
  const ErrorCode code =
      check_classic(group, request.member_id, request.group_instance_id, request.generation_id);
  if (code != ErrorCode::none) return code;
  follow_topics(group, now);
  LiveConsumer& member = group.members.find(request.member_id)->second;
  begin_session(group, member, now);
  if (member.epoch == group.assigned_epoch && member.revoking.empty() && !group.can_gain(member))
    return ErrorCode::none;
  expect_action(group, member, now);  // the member must rejoin
  return ErrorCode::rebalance_in_progress;
}

ErrorCode Coordinator::leave_consumers(ConsumerGroup& group, const wire::LeaveGroupRequest& request,
                                       std::int16_t version, std::vector<ErrorCode>& codes, Nanos now) {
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
  if (!gone.empty()) remove_consumers(group, gone, now);
  return all;
}

// --- Conversion between group types ---

std::expected<ConsumerGroup*, Rejection> Coordinator::upgrade(Live& classic, Nanos now) {
  StoredGroup stored;
  stored.generation = classic.generation;
  for (const auto& [id, member] : classic.members) {
    const auto chosen = std::ranges::find(member.protocols, classic.protocol_name, &Protocol::name);
    const Protocol& protocol = chosen == member.protocols.end() ? member.protocols.front() : *chosen;
    auto subscription = classic.protocol_type == kConsumerType
                            ? read_subscription(protocol.metadata, *topics_)
                            : std::nullopt;
    if (!subscription) {
      settle(classic);
      return std::unexpected(
          Rejection{ErrorCode::inconsistent_group_protocol,
                    "the group has classic members that do not use the standard consumer protocol"});
    }
    if (needs_own_assignor(member, protocol.name, *topics_)) {
      settle(classic);
      return std::unexpected(Rejection{
          ErrorCode::group_id_not_found,
          "the group has classic members with a custom assignor; stop them, or use another group id"});
    }
    ConsumerMember& taken = stored.consumers[id];
    static_cast<Member&>(taken) = member;
    taken.assigned = read_assignment(member.assignment, *topics_);
    taken.assignment.clear();
    taken.topics = std::move(subscription->topics);
    taken.rack = std::move(subscription->rack);
    taken.epoch = taken.previous_epoch = classic.generation;
  }
  auto group = std::make_unique<ConsumerGroup>(classic.id, stored, *topics_);
  group->in_flight = classic.in_flight;
  for (auto& [id, member] : classic.members) {
    respond_to_member(member.join, ErrorCode::rebalance_in_progress, id);
    respond(member.sync, ErrorCode::rebalance_in_progress);
  }
  disarm(classic);
  live_.erase(live_.find(classic.id));
  ConsumerGroup& kept = keep(std::move(group), now);
  std::vector<const ConsumerMember*> members;
  for (const auto& [id, member] : kept.members) members.push_back(&member);
  store_consumers(kept, members, {});
  return &kept;
}

// Converts the group to a classic one. This also applies to an empty group, whose next member decides its
// type.
void Coordinator::downgrade(ConsumerGroup& group, Nanos now) {
  Live classic;
  classic.id = group.id;
  classic.in_flight = group.in_flight;
  classic.generation = group.epoch;
  classic.protocol_type = kConsumerType;
  for (const auto& [id, member] : group.members) {
    LiveMember& taken = classic.members[id];
    static_cast<Member&>(taken) = member;
    taken.assignment = assignment_of(member, *topics_);
    if (member.instance) classic.instances[*member.instance] = id;
  }
  disarm(group);
  consumers_.erase(consumers_.find(classic.id));
  Live& kept = live_[classic.id] = std::move(classic);
  if (!kept.members.empty()) {
    kept.phase = Phase::stable;
    kept.leader = kept.members.begin()->first;
    kept.protocol_name = choose_protocol(kept);
    for (auto& [id, member] : kept.members) begin_session(kept, member, now);
    store_generation(kept, {});
    prepare(kept, now);
  }
  settle(kept);
}

}  // namespace esc::coord
