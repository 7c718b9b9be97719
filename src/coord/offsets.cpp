// Commits and deletes offsets, and deletes consumer groups.
#include <set>

#include "consumer_group.h"

namespace esc::coord {

using wire::ErrorCode;

namespace {

// The maximum number of offsets that one command expires.
constexpr std::size_t kForgottenAtOnce = 1'000;

// Adds the topics of a ConsumerProtocolSubscription, reading only the prefix that all versions share. Returns
// false if the metadata has another format.
bool add_subscription(ByteView metadata, std::set<std::string, std::less<>>& topics) {
  constexpr std::size_t kHeaderBytes = 2 + 4;
  if (metadata.size() < kHeaderBytes) return false;
  const auto count = load_be<std::int32_t>(metadata.data() + 2);
  ByteView rest = metadata.subspan(kHeaderBytes);
  for (std::int32_t i = 0; i < count; ++i) {
    if (rest.size() < 2) return false;
    const auto bytes = static_cast<std::size_t>(load_be<std::uint16_t>(rest.data()));
    if (bytes > rest.size() - 2) return false;
    topics.emplace(as_text(rest.subspan(2, bytes)));
    rest = rest.subspan(2 + bytes);
  }
  return true;
}

// Adds the topic's offsets that have not been committed since `until_ms`.
void add_old_offsets(const std::string& name, const TopicOffsets& topic, std::int64_t until_ms,
                     std::vector<OffsetName>& old) {
  const std::size_t before = old.size();
  for (const auto& [partition, offset] : topic.partitions)
    if (offset.committed_ms <= until_ms) old.push_back({name, partition});
  if (old.size() - before < topic.partitions.size() || topic.partitions.empty()) return;
  old.resize(before);
  old.push_back({name, kAllPartitions});
}

// Adjusts the result for a transactional commit (KIP-447). A producer without a member id is fenced only by
// its transactional id. A producer with one must be able to finish its transaction during a rebalance.
ErrorCode in_transaction(ErrorCode code, const CommitRequest& request) {
  const bool anonymous = request.generation < 0 && request.member.empty() && !request.instance;
  if ((anonymous && !request.group.empty()) || code == ErrorCode::rebalance_in_progress)
    return ErrorCode::none;
  return code == ErrorCode::stale_member_epoch ? ErrorCode::illegal_generation : code;
}

}  // namespace

ErrorCode Coordinator::check_commit(const Live* group, const CommitRequest& request) const {
  if (request.group.empty()) return ErrorCode::invalid_group_id;
  const bool anonymous = request.generation < 0 && request.member.empty() && !request.instance;
  if (group == nullptr) return request.generation < 0 ? ErrorCode::none : ErrorCode::illegal_generation;
  if (group->phase == Phase::empty && request.generation < 0) return ErrorCode::none;
  if (anonymous) return ErrorCode::unknown_member_id;  // only members may commit in an active group
  if (const ErrorCode code = check_member(*group, request.member, request.instance);
      code != ErrorCode::none) {
    return options_.injected_bug == InjectedBug::generation_not_fenced ? ErrorCode::none : code;
  }
  if (request.generation != group->generation && options_.injected_bug != InjectedBug::generation_not_fenced)
    return ErrorCode::illegal_generation;
  return group->phase == Phase::completing ? ErrorCode::rebalance_in_progress : ErrorCode::none;
}

// Validates an offset commit in a KIP-848 group.
ErrorCode Coordinator::check_commit(ConsumerGroup& group, const CommitRequest& request, Nanos now) {
  if (request.generation < 0 && group.members.empty()) return ErrorCode::none;
  if (request.instance) {
    const auto known = group.instances.find(*request.instance);
    if (known == group.instances.end()) return ErrorCode::unknown_member_id;
    if (known->second != request.member) return ErrorCode::fenced_instance_id;
  }
  const auto found = group.members.find(request.member);
  if (found == group.members.end()) return ErrorCode::unknown_member_id;
  LiveConsumer& member = found->second;
  if (request.generation == member.epoch) {
    begin_session(group, member, now);
    return ErrorCode::none;
  }
  if (member.classic()) return ErrorCode::illegal_generation;
  // The member may not know its new epoch yet. Accept partitions that it has owned in both epochs.
  const bool kept = request.generation == member.previous_epoch &&
                    std::ranges::all_of(request.offsets, [&member](const OffsetToCommit& offset) {
                      const TopicPartition partition{offset.topic_id, offset.partition};
                      return std::ranges::binary_search(member.assigned, partition) &&
                             !std::ranges::binary_search(member.gained, partition);
                    });
  return kept ? ErrorCode::none : ErrorCode::stale_member_epoch;
}

ErrorCode Coordinator::check_reader(std::string_view id, std::optional<std::string_view> member,
                                    std::int32_t epoch) const {
  if (member.value_or("").empty() && epoch < 0) return ErrorCode::none;
  const ConsumerGroup* const group = find_consumers(id);
  if (group == nullptr) return ErrorCode::none;  // classic members send no member id
  const auto found = group->members.find(member.value_or(""));
  if (found == group->members.end()) return ErrorCode::unknown_member_id;
  return found->second.epoch == epoch ? ErrorCode::none : ErrorCode::stale_member_epoch;
}

void Coordinator::commit(Token token, const CommitRequest& request, Nanos now) {
  if (!leading_) return respond(token, ErrorCode::not_coordinator);
  ConsumerGroup* const consumers = find_consumers(request.group);
  Live* const group = consumers == nullptr ? find(request.group, now) : nullptr;
  ErrorCode code =
      consumers == nullptr ? check_commit(group, request) : check_commit(*consumers, request, now);
  if (request.producer) code = in_transaction(code, request);
  std::vector<std::byte> command;
  if (code == ErrorCode::none) {
    encode_commit(request.group, request.offsets, command, request.producer);
    const bool full = state_.bytes() + command.size() > options_.state_bytes_max;
    if (full) rejections_.bytes.add(request.group);
    if (full || command.size() > options_.command_bytes_max ||
        (timed(request.group) == nullptr && rejects_new_group(request.group)))
      code = ErrorCode::invalid_commit_offset_size;
  }
  if (group != nullptr && code == ErrorCode::none) {
    if (const auto member = group->members.find(request.member); member != group->members.end())
      begin_session(*group, member->second, now);
  }
  if (code != ErrorCode::none || request.offsets.empty()) {
    respond(token, code);
  } else {
    propose(std::move(command), {.kind = Completion::Kind::code,
                                 .token = token,
                                 .group = std::string(request.group),
                                 .offsets = static_cast<std::uint32_t>(request.offsets.size())});
  }
  if (group != nullptr) settle(*group);
}

void Coordinator::remove_group(Token token, std::string_view id, Nanos now) {
  if (!leading_) return respond(token, ErrorCode::not_coordinator);
  if (id.empty()) return respond(token, ErrorCode::invalid_group_id);
  if (ConsumerGroup* consumers = find_consumers(id)) {
    if (!consumers->members.empty()) return respond(token, ErrorCode::non_empty_group);
    downgrade(*consumers, now);
  }
  Live* const group = find(id, now);
  if (group == nullptr) return respond(token, ErrorCode::group_id_not_found);
  if (group->phase != Phase::empty || !group->pending.empty()) {
    respond(token, ErrorCode::non_empty_group);
  } else {
    std::vector<std::byte> command;
    encode_remove(id, command);
    propose(std::move(command), {.kind = Completion::Kind::code, .token = token, .group = std::string(id)});
  }
  settle(*group);
}

void Coordinator::forget_offsets(Token token, std::string_view id, const std::vector<OffsetName>& offsets,
                                 std::vector<ErrorCode>& codes) {
  codes.assign(offsets.size(), ErrorCode::none);
  if (!leading_) return respond(token, ErrorCode::not_coordinator);
  if (id.empty()) return respond(token, ErrorCode::invalid_group_id);
  const auto found = live_.find(id);
  const Live* const group = found == live_.end() ? nullptr : &found->second;
  const ConsumerGroup* const consumers = find_consumers(id);
  if (group == nullptr && consumers == nullptr && state_.find(id) == nullptr)
    return respond(token, ErrorCode::group_id_not_found);
  std::optional<TopicNames> subscribed = TopicNames();
  if (group != nullptr && group->phase != Phase::empty) subscribed = read_by(*group);
  if (!subscribed) return respond(token, ErrorCode::non_empty_group);
  std::vector<OffsetName> kept;
  for (std::size_t i = 0; i < offsets.size(); ++i) {
    if (subscribed->contains(offsets[i].topic) ||
        (consumers != nullptr && consumers->reads(offsets[i].topic))) {
      codes[i] = ErrorCode::group_subscribed_to_topic;
    } else {
      kept.push_back(offsets[i]);
    }
  }
  if (kept.empty()) return respond(token, ErrorCode::none);
  std::vector<std::byte> command;
  encode_forget(id, kept, command);
  propose(std::move(command), {.kind = Completion::Kind::code, .token = token, .group = std::string(id)});
}

std::optional<Coordinator::TopicNames> Coordinator::read_by(const Live& group) {
  TopicNames topics;
  if (group.protocol_type != "consumer") return std::nullopt;
  for (const auto& [name, member] : group.members) {
    for (const Protocol& protocol : member.protocols)
      if (!add_subscription(protocol.metadata, topics)) return std::nullopt;
  }
  return topics;
}

bool Coordinator::commits_are_under_way(std::string_view group) const {
  return ledger_.any_of([group](const Completion& each) { return each.offsets > 0 && each.group == group; });
}

bool Coordinator::forget_left_topics(std::int64_t until_ms) {
  bool all = true;
  for (const auto& [id, stored] : state_.groups()) {
    const auto found = live_.find(id);
    const Live* const group =
        found == live_.end() || found->second.phase != Phase::stable ? nullptr : &found->second;
    const ConsumerGroup* const consumers = find_consumers(id);
    if (stored.empty() || (group == nullptr && consumers == nullptr)) continue;
    std::vector<OffsetName> old;
    std::optional<TopicNames> subscribed;  // computed only if there are old offsets
    for (const auto& [name, topic] : stored.topics) {
      const std::size_t before = old.size();
      add_old_offsets(name, topic, until_ms, old);
      if (old.size() == before) continue;
      if (group != nullptr && !subscribed) subscribed = read_by(*group);
      const bool is_read =
          group != nullptr ? !subscribed || subscribed->contains(name) : consumers->reads(name);
      if (is_read) old.resize(before);
    }
    if (old.empty()) continue;
    if (commits_are_under_way(id)) {  // a pending commit may refresh one of these offsets
      all = false;
      continue;
    }
    all = all && old.size() <= kForgottenAtOnce;
    old.resize(std::min(old.size(), kForgottenAtOnce));
    std::vector<std::byte> command;
    encode_forget(id, old, command);
    propose(std::move(command), {.group = id});
  }
  return all;
}

void Coordinator::forget_topic(std::string_view group, std::string_view topic) {
  if (!leading_) return;
  // A pending commit may belong to a recreated topic, whose offsets must not be deleted.
  if (commits_are_under_way(group)) return;
  std::vector<std::byte> command;
  encode_forget(group, {{topic, kAllPartitions}}, command);
  propose(std::move(command), {.group = std::string(group)});
}

}  // namespace esc::coord
