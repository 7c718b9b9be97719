// Handles ConsumerGroupHeartbeat and the sessions of members of KIP-848 consumer groups.
#include "consumer_groups.h"

#include "in_order.h"

namespace esc::coord {

using wire::ErrorCode;
using HeartbeatRequest = wire::ConsumerGroupHeartbeatRequest;

namespace {

constexpr std::int32_t kEpochJoin = 0;
constexpr std::int32_t kEpochLeave = -1;
// Divides the heartbeat interval of a member that waits for others to release partitions.
constexpr std::int32_t kHeartbeatSpeedup = 10;

// Assigns the value and returns true if it changed.
template <class T, class U>
bool take(T& value, const U& wanted) {
  if (value == wanted) return false;
  value = wanted;
  return true;
}

std::uint64_t subscription_bytes(const HeartbeatRequest& request) {
  std::uint64_t bytes = request.subscribed_topic_regex.value_or("").size() +
                        request.instance_id.value_or("").size() + request.rack_id.value_or("").size();
  if (request.subscribed_topic_names) {
    for (const std::string_view name : *request.subscribed_topic_names) bytes += 4 + name.size();
  }
  return bytes;
}

Partitions read_owned(const HeartbeatRequest& request) {
  Partitions owned;
  for (const auto& topic : *request.topic_partitions) {
    for (const std::int32_t index : topic.partitions) owned.push_back({topic.topic_id, index});
  }
  sort_unique(owned);
  return owned;
}

// Validates the request's member id, instance id and member epoch.
Rejection check_identity(const ConsumerGroup& group, const HeartbeatRequest& request) {
  const ErrorCode code = group.check_instance(request.member_id, request.instance_id);
  if (code == ErrorCode::unknown_member_id) return {code, "the instance id is unknown"};
  if (code != ErrorCode::none) return {code, "another member has taken over the instance id"};
  const auto found = group.members.find(request.member_id);
  if (found == group.members.end()) return {ErrorCode::unknown_member_id, "the group has no such member"};
  const LiveConsumer& member = found->second;
  if (request.member_epoch < 0 || request.member_epoch == member.epoch) return {};
  // The response with the new epoch may have been lost.
  if (request.member_epoch == member.previous_epoch && request.topic_partitions &&
      without(read_owned(request), member.assigned).empty())
    return {};
  return {ErrorCode::fenced_member_epoch, "the member is in epoch " + std::to_string(member.epoch) +
                                              ", not " + std::to_string(request.member_epoch) +
                                              "; it must give up its partitions and rejoin"};
}

// Updates the member's attributes from the request and returns true if any changed.
bool describe_member(LiveConsumer& member, const HeartbeatRequest& request, const JoinContext& context) {
  bool changed = take(member.client_id, context.client_id);
  changed = take(member.client_host, context.client_host) || changed;
  if (request.rack_id) changed = take(member.rack, std::string(*request.rack_id)) || changed;
  if (request.server_assignor) changed = take(member.assignor, *request.server_assignor) || changed;
  if (request.rebalance_timeout_ms >= 0)
    changed = take(member.rebalance_timeout_ms, request.rebalance_timeout_ms) || changed;
  if (member.classic()) {  // a static member that has changed its protocol
    member.protocols.clear();
    changed = true;
  }
  return changed;
}

bool update_reading(ConsumerGroup& group, LiveConsumer& member, const HeartbeatRequest& request,
                    const Viewer& viewer, const Topics& topics) {
  const bool same_viewer = member.pattern.empty() || (member.reads->first.principal == viewer.principal &&
                                                      member.reads->first.groups == viewer.groups);
  if (same_viewer && !request.subscribed_topic_names && !request.subscribed_topic_regex) return false;
  std::vector<std::string> names = member.topics;
  if (request.subscribed_topic_names) {
    names.assign(request.subscribed_topic_names->begin(), request.subscribed_topic_names->end());
    sort_unique(names);
  }
  std::string pattern(request.subscribed_topic_regex.value_or(member.pattern));
  return group.subscribe(member, std::move(names), std::move(pattern), &viewer, topics);
}

}  // namespace

// --- ConsumerGroupHeartbeat ---

Rejection ConsumerGroups::check_heartbeat(const HeartbeatRequest& request, std::int16_t version) const {
  const auto invalid = [](std::string why) { return Rejection{ErrorCode::invalid_request, std::move(why)}; };
  if (request.group_id.empty() || request.group_id.size() > kGroupIdBytesMax)
    return {ErrorCode::invalid_group_id, "the group id is empty or too long"};
  if (request.instance_id && request.instance_id->empty()) return invalid("the instance id is empty");
  if (request.member_id.empty() && (version >= 1 || request.member_epoch != kEpochJoin))
    return invalid("the member id is empty");
  if (request.member_epoch < kEpochAway) return invalid("the member epoch is invalid");
  if (request.member_epoch == kEpochAway && !request.instance_id)
    return invalid("only a static member (one with an instance id) can leave temporarily");
  if (request.member_epoch == kEpochJoin) {
    if (request.rebalance_timeout_ms < 0) return invalid("a joining member must set its rebalance timeout");
    if (!request.topic_partitions || !request.topic_partitions->empty())
      return invalid("a joining member must send an empty list of owned partitions");
    if (!request.subscribed_topic_names && !request.subscribed_topic_regex)
      return invalid("a joining member must subscribe to topic names or a regular expression");
  }
  if (subscription_bytes(request) > options_.command_bytes_max / 4)
    return invalid("the list of subscribed topics is too long; subscribe with a regular expression");
  if (request.server_assignor && !request.server_assignor->empty() &&
      !knows_assignor(*request.server_assignor))
    return {ErrorCode::unsupported_assignor, "the supported assignors are " + assignor_names()};
  if (request.subscribed_topic_regex && !request.subscribed_topic_regex->empty()) {
    if (std::string error = TopicPattern(*request.subscribed_topic_regex).error(); !error.empty())
      return {ErrorCode::invalid_regular_expression, std::move(error)};
  }
  return {};
}

void ConsumerGroups::consumer_heartbeat(Token token, const HeartbeatRequest& request,
                                        const JoinContext& context) {
  const auto reject = [&](Rejection rejection) {
    ledger_.respond({.token = token,
                     .code = rejection.code,
                     .member_id = std::string(request.member_id),
                     .message = std::move(rejection.message)});
  };
  if (Rejection rejection = check_heartbeat(request, context.version); rejection.code != ErrorCode::none)
    return reject(std::move(rejection));
  const bool joins = request.member_epoch == kEpochJoin;
  const auto opened = open(request.group_id, joins);
  if (!opened) return reject(opened.error());
  ConsumerGroup& group = **opened;
  if (!joins) {
    if (Rejection rejection = check_identity(group, request); rejection.code != ErrorCode::none)
      return reject(std::move(rejection));
    if (request.member_epoch < 0) return leave(token, group, request);
  }
  std::vector<std::string> gone;
  const std::string id(request.member_id.empty() ? context.unique : request.member_id);
  const std::size_t before = group.members.size();
  std::expected<LiveConsumer*, Rejection> admitted(joins ? nullptr : &group.members.find(id)->second);
  if (joins) admitted = admit(group, id, request.instance_id, false, gone);
  if (!admitted) {
    reject(admitted.error());
    return settle(group);
  }
  LiveConsumer& member = **admitted;
  bool changed = describe_member(member, request, context) || joins;
  const bool reads_again = update_reading(group, member, request, context.viewer, topics_);
  if (reads_again || group.members.size() > before) ++group.epoch;
  follow_topics(group);
  const Partitions owned = request.topic_partitions ? read_owned(request) : Partitions();
  const bool moved = group.reconcile(member, request.topic_partitions ? &owned : nullptr);
  if (moved)
    member.act_until = member.revoking.empty() ? kNever : ledger_.deadline_in(member.rebalance_timeout_ms);
  changed = changed || reads_again || moved;
  if (changed) store(group, {&member}, gone);
  begin_session(group, member);
  ledger_.arm(group, member.act_until);
  // A member that sends a full request may not know its assignment.
  const bool full = request.rebalance_timeout_ms >= 0 && request.topic_partitions;
  respond_to_consumer(token, group, member, joins || full || moved);
}

ConsumerTimes ConsumerGroups::times_of(const ConsumerGroup& group) const {
  return options_.own_consumer_times ? options_.own_consumer_times(group.id) : options_.consumer_times;
}

void ConsumerGroups::respond_to_consumer(Token token, const ConsumerGroup& group, const LiveConsumer& member,
                                         bool with_partitions) {
  const bool waits = !group.settled(member) || group.epoch > group.assigned_epoch;
  Response result;
  result.token = token;
  result.member_id = member.id;
  result.generation = member.epoch;
  result.heartbeat_interval_ms = times_of(group).heartbeat_interval_ms / (waits ? kHeartbeatSpeedup : 1);
  if (with_partitions) result.partitions = member.assigned;
  ledger_.respond_after_commit(std::move(result));
}

void ConsumerGroups::follow_topics(ConsumerGroup& group) {
  const std::int32_t before = group.assigned_epoch;
  group.follow(topics_, ledger_.now());
  if (group.assigned_epoch != before) ++ledger_.stats().rebalances;
}

// --- Consumer groups ---

ConsumerGroup& ConsumerGroups::restore(std::string_view id, const StoredGroup& stored) {
  auto& group = ledger_.activate<ConsumerGroup>(id, stored, topics_);
  for (auto& [name, member] : group.members) {
    begin_session(group, member);
    if (!member.revoking.empty()) expect_action(group, member);
  }
  return group;
}

void ConsumerGroups::revert(std::string_view id) {
  if (find(id) == nullptr) return;
  if (const StoredGroup* const stored = ledger_.state().find(id)) {
    restore(id, *stored);
  } else {
    ledger_.activate<ConsumerGroup>(id, 0);
  }
}

std::expected<ConsumerGroup*, Rejection> ConsumerGroups::open(std::string_view id, bool joins) {
  ConsumerGroup* const known = find(id);
  if (known != nullptr && joins && !known->may_assign(topics_)) {
    return std::unexpected(Rejection{ErrorCode::coordinator_load_in_progress,
                                     "the coordinator is still loading topic metadata"});
  }
  if (known != nullptr) return known;
  ClassicGroup* const classic = classic_.find(id);
  if (!joins) {
    if (classic != nullptr) classic_.settle(*classic);
    return std::unexpected(Rejection{ErrorCode::unknown_member_id, "the group has no such member"});
  }
  if (classic != nullptr && classic->phase != Phase::empty) return upgrade(*classic);
  if (classic == nullptr && ledger_.rejects_new_group(id))
    return std::unexpected(Rejection{
        ErrorCode::group_max_size_reached,
        "the coordinator has reached its limit for consumer groups; delete unused consumer groups"});
  return &ledger_.activate<ConsumerGroup>(id, classic == nullptr ? 0 : classic->generation);
}

void ConsumerGroups::settle(ConsumerGroup& group) {
  if (group.members.empty() && group.in_flight == 0) ledger_.deactivate(group);
}

void ConsumerGroups::store(const ConsumerGroup& group, const std::vector<const ConsumerMember*>& changed,
                           const std::vector<std::string>& gone) {
  const ConsumerChange change{group.id, group.epoch, group.known_at, changed, {gone.begin(), gone.end()}};
  std::vector<std::byte> command;
  encode_consumers(change, command);
  if (command.size() > options_.command_bytes_max && changed.size() > 1) {
    // Only the conversion of a large classic group needs a split. A single member always fits.
    const auto middle = changed.begin() + static_cast<std::ptrdiff_t>(changed.size() / 2);
    store(group, {changed.begin(), middle}, gone);
    return store(group, {middle, changed.end()}, {});
  }
  ledger_.propose(std::move(command), {.kind = Completion::Kind::consumers, .group = group.id});
}

// --- Members ---

std::expected<LiveConsumer*, Rejection> ConsumerGroups::admit(ConsumerGroup& group, std::string_view id,
                                                              std::optional<std::string_view> instance,
                                                              bool classic, std::vector<std::string>& gone) {
  const auto reject = [](ErrorCode code, std::string_view why) {
    return std::unexpected(Rejection{code, std::string(why)});
  };
  const auto known = group.members.find(id);
  const auto owner = instance ? group.instances.find(*instance) : group.instances.end();
  LiveConsumer* member = nullptr;
  if (owner != group.instances.end() && owner->second != id) {
    const LiveConsumer& old = group.members.find(owner->second)->second;
    if (known != group.members.end())
      return reject(ErrorCode::fenced_instance_id, "the member has another instance id");
    if (!classic && !old.classic() && !old.away())
      return reject(ErrorCode::unreleased_instance_id,
                    "another member has the instance id, and has not left");
    gone.push_back(old.id);
    member = &group.rename(gone.back(), id);
  } else if (known != group.members.end()) {
    member = &known->second;
  } else if (group.members.size() >= options_.group_members_max) {
    ledger_.rejections().members.add(group.id);
    return reject(ErrorCode::group_max_size_reached,
                  "the consumer group has reached tuning.consumer_groups.members_max");
  } else {
    ConsumerMember fresh;
    fresh.id = id;
    if (instance) fresh.instance = *instance;
    member = &group.add(std::move(fresh));
  }
  member->epoch = member->previous_epoch = 0;
  return member;
}

void ConsumerGroups::leave(Token token, ConsumerGroup& group, const HeartbeatRequest& request) {
  Response result;
  result.token = token;
  result.member_id = request.member_id;
  result.generation = request.member_epoch;
  if (request.member_epoch == kEpochLeave) {
    remove_members(group, {std::string(request.member_id)});
  } else {
    // The static member keeps its partitions until its session expires.
    LiveConsumer& member = group.members.find(request.member_id)->second;
    member.epoch = kEpochAway;
    member.act_until = kNever;
    store(group, {&member}, {});
    begin_session(group, member);
  }
  ledger_.respond_after_commit(std::move(result));
}

void ConsumerGroups::remove_members(ConsumerGroup& group, const std::vector<std::string>& gone) {
  for (const std::string& id : gone) group.erase(id);
  if (!group.members.empty() && group.all_classic()) return downgrade(group);
  ++group.epoch;
  store(group, {}, gone);
  settle(group);
}

void ConsumerGroups::begin_session(ConsumerGroup& group, LiveConsumer& member) {
  const std::int32_t timeout_ms =
      member.classic() ? member.session_timeout_ms : times_of(group).session_timeout_ms;
  member.session_until = ledger_.deadline_in(timeout_ms);
  ledger_.arm(group, member.session_until);
}

void ConsumerGroups::expect_action(ConsumerGroup& group, LiveConsumer& member) {
  if (member.act_until == kNever) member.act_until = ledger_.deadline_in(member.rebalance_timeout_ms);
  ledger_.arm(group, member.act_until);
}

void ConsumerGroups::check_deadlines(ConsumerGroup& group) {
  std::vector<std::string> late;
  for (const auto& [id, member] : group.members) {
    if (member.session_until <= ledger_.now() || member.act_until <= ledger_.now()) late.push_back(id);
  }
  ledger_.stats().members_expired += late.size();
  if (late.empty()) return settle(group);
  remove_members(group, late);
}

}  // namespace esc::coord
