#include "offsets.h"

#include <algorithm>
#include <set>

#include "command.h"

namespace esc::coord {

using wire::ErrorCode;

namespace {

// The maximum number of offsets that one command expires.
constexpr std::size_t kForgottenAtOnce = 1'000;

using TopicNames = std::set<std::string, std::less<>>;

// Adds the topics of a ConsumerProtocolSubscription, reading only the prefix that all versions share. Returns
// false if the metadata has another format.
bool add_subscription(ByteView metadata, TopicNames& topics) {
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

// Returns the topics to which a classic group subscribes. Returns nullopt if its members are not ordinary
// consumers, in which case they may need any topic.
std::optional<TopicNames> read_by(const ClassicGroup& group) {
  TopicNames topics;
  if (group.protocol_type != kConsumerType) return std::nullopt;
  for (const auto& [name, member] : group.members) {
    for (const Protocol& protocol : member.protocols)
      if (!add_subscription(protocol.metadata, topics)) return std::nullopt;
  }
  return topics;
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
  if (anonymous || code == ErrorCode::rebalance_in_progress) return ErrorCode::none;
  return code == ErrorCode::stale_member_epoch ? ErrorCode::illegal_generation : code;
}

}  // namespace

ErrorCode Offsets::check_commit(const ClassicGroup* group, const CommitRequest& request) const {
  const bool anonymous = request.generation < 0 && request.member.empty() && !request.instance;
  if (group == nullptr) return request.generation < 0 ? ErrorCode::none : ErrorCode::illegal_generation;
  if (group->phase == Phase::empty && request.generation < 0) return ErrorCode::none;
  if (anonymous) return ErrorCode::unknown_member_id;  // only members may commit in an active group
  if (const ErrorCode code = group->check_member(request.member, request.instance); code != ErrorCode::none) {
    return options_.injected_bug == InjectedBug::generation_not_fenced ? ErrorCode::none : code;
  }
  if (request.generation != group->generation && options_.injected_bug != InjectedBug::generation_not_fenced)
    return ErrorCode::illegal_generation;
  return group->phase == Phase::completing ? ErrorCode::rebalance_in_progress : ErrorCode::none;
}

// Validates an offset commit in a KIP-848 group.
ErrorCode Offsets::check_commit(ConsumerGroup& group, const CommitRequest& request) {
  if (request.generation < 0 && group.members.empty()) return ErrorCode::none;
  if (const ErrorCode code = group.check_instance(request.member, request.instance); code != ErrorCode::none)
    return code;
  const auto found = group.members.find(request.member);
  if (found == group.members.end()) return ErrorCode::unknown_member_id;
  LiveConsumer& member = found->second;
  if (request.generation == member.epoch) {
    consumers_.begin_session(group, member);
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

ErrorCode Offsets::check_reader(std::string_view id, std::optional<std::string_view> member,
                                std::int32_t epoch) const {
  if (member.value_or("").empty() && epoch < 0) return ErrorCode::none;
  const ConsumerGroup* const group = consumers_.find(id);
  if (group == nullptr) return ErrorCode::none;  // classic members send no member id
  const auto found = group->members.find(member.value_or(""));
  if (found == group->members.end()) return ErrorCode::unknown_member_id;
  return found->second.epoch == epoch ? ErrorCode::none : ErrorCode::stale_member_epoch;
}

void Offsets::commit(Token token, const CommitRequest& request) {
  ConsumerGroup* const consumers = consumers_.find(request.group);
  ClassicGroup* const group = consumers == nullptr ? classic_.find(request.group) : nullptr;
  ErrorCode code = consumers == nullptr ? check_commit(group, request) : check_commit(*consumers, request);
  if (request.producer) code = in_transaction(code, request);
  std::vector<std::byte> command;
  if (code == ErrorCode::none) {
    encode_commit(request.group, request.offsets, command, request.producer);
    const bool full = ledger_.state().bytes() + command.size() > options_.state_bytes_max;
    if (full) ledger_.rejections().bytes.add(request.group);
    if (full || command.size() > options_.command_bytes_max ||
        (ledger_.active(request.group) == nullptr && ledger_.rejects_new_group(request.group)))
      code = ErrorCode::invalid_commit_offset_size;
  }
  if (group != nullptr && code == ErrorCode::none) {
    if (const auto member = group->members.find(request.member); member != group->members.end())
      classic_.begin_session(*group, member->second);
  }
  if (code != ErrorCode::none || request.offsets.empty()) {
    ledger_.respond(token, code);
  } else {
    ledger_.propose(std::move(command), {.kind = Completion::Kind::code,
                                         .token = token,
                                         .group = std::string(request.group),
                                         .offsets = static_cast<std::uint32_t>(request.offsets.size())});
  }
  if (group != nullptr) classic_.settle(*group);
}

void Offsets::remove_group(Token token, std::string_view id) {
  if (ConsumerGroup* consumers = consumers_.find(id)) {
    if (!consumers->members.empty()) return ledger_.respond(token, ErrorCode::non_empty_group);
    consumers_.downgrade(*consumers);
  }
  ClassicGroup* const group = classic_.find(id);
  if (group == nullptr) return ledger_.respond(token, ErrorCode::group_id_not_found);
  if (group->phase != Phase::empty || !group->pending.empty()) {
    ledger_.respond(token, ErrorCode::non_empty_group);
  } else {
    std::vector<std::byte> command;
    encode_remove(id, command);
    ledger_.propose(std::move(command),
                    {.kind = Completion::Kind::code, .token = token, .group = std::string(id)});
  }
  classic_.settle(*group);
}

void Offsets::forget_offsets(Token token, std::string_view id, const std::vector<OffsetName>& offsets,
                             std::vector<ErrorCode>& codes) {
  const auto* const group = group_as<ClassicGroup>(ledger_.active(id));
  const ConsumerGroup* const consumers = consumers_.find(id);
  if (group == nullptr && consumers == nullptr && ledger_.state().find(id) == nullptr)
    return ledger_.respond(token, ErrorCode::group_id_not_found);
  std::optional<TopicNames> subscribed = TopicNames();
  if (group != nullptr && group->phase != Phase::empty) subscribed = read_by(*group);
  if (!subscribed) return ledger_.respond(token, ErrorCode::non_empty_group);
  std::vector<OffsetName> kept;
  for (std::size_t i = 0; i < offsets.size(); ++i) {
    if (subscribed->contains(offsets[i].topic) ||
        (consumers != nullptr && consumers->reads(offsets[i].topic))) {
      codes[i] = ErrorCode::group_subscribed_to_topic;
    } else {
      kept.push_back(offsets[i]);
    }
  }
  if (kept.empty()) return ledger_.respond(token, ErrorCode::none);
  std::vector<std::byte> command;
  encode_forget(id, kept, command);
  ledger_.propose(std::move(command),
                  {.kind = Completion::Kind::code, .token = token, .group = std::string(id)});
}

bool Offsets::commits_are_under_way(std::string_view group) const {
  return ledger_.proposals().any_of(
      [group](const Completion& each) { return each.offsets > 0 && each.group == group; });
}

bool Offsets::forget_left_topics(std::int64_t until_ms) {
  bool all = true;
  for (const auto& [id, stored] : ledger_.state().groups()) {
    const auto* group = group_as<ClassicGroup>(ledger_.active(id));
    if (group != nullptr && group->phase != Phase::stable) group = nullptr;
    const ConsumerGroup* const consumers = consumers_.find(id);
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
    ledger_.propose(std::move(command), {.group = id});
  }
  return all;
}

// The leader's clock sets only the cutoff. Every replica selects the expired offsets by their log times.
void Offsets::expire(WallMs wall_ms) {
  if (ledger_.now() < next_expiry_ || !options_.may_expire()) return;
  delay_expiration();
  const std::int64_t until_ms = wall_ms - options_.offsets_retention_ms;
  release_promoted_groups();
  if (!forget_left_topics(until_ms)) next_expiry_ = ledger_.now() + options_.expire_interval / 10;
  const bool any = std::ranges::any_of(ledger_.state().groups(), [&](const auto& group) {
    const StoredGroup& stored = group.second;
    if (!stored.empty() || (!stored.protocol_type.empty() && stored.empty_since_ms > until_ms)) return false;
    if (stored.copy.mirror != 0) return false;
    if (stored.topics.empty()) return true;
    return std::ranges::any_of(stored.topics, [&](const auto& topic) {
      return std::ranges::any_of(topic.second.partitions,
                                 [&](const auto& offset) { return offset.second.committed_ms <= until_ms; });
    });
  });
  if (!any) return;
  std::vector<std::byte> command;
  encode_expire(until_ms, command);
  ledger_.propose(std::move(command), {});
}

bool Offsets::follows(std::string_view id) const {
  const StoredGroup* const stored = ledger_.state().find(id);
  return stored != nullptr && stored->copy.mirror != 0 &&
         ledger_.topics().still_mirrors(stored->copy.mirror, id);
}

void Offsets::release_promoted_groups() {
  for (const auto& [id, stored] : ledger_.state().groups()) {
    if (stored.copy.mirror == 0 || follows(id)) continue;
    std::vector<std::byte> command;
    encode_release(id, command);
    ledger_.propose(std::move(command), {.group = id});
  }
}

// State::apply() repeats the check of the mark, because a client's change may be uncommitted now.
void Offsets::copy_offsets(Token token, std::string_view id, const CopyMark& mark, bool reclaims,
                           const std::vector<OffsetToCommit>& offsets) {
  const StoredGroup* const stored = ledger_.state().find(id);
  if (ledger_.active(id) != nullptr) return ledger_.respond(token, ErrorCode::duplicate_resource);
  if (stored != nullptr && !stored->accepts(mark, reclaims && !follows(id)))
    return ledger_.respond(token, stored->copy.mirror == mark.mirror ? ErrorCode::fenced_leader_epoch
                                                                     : ErrorCode::duplicate_resource);
  if (id.size() > kGroupIdBytesMax) return ledger_.respond(token, ErrorCode::invalid_group_id);
  if (stored == nullptr && ledger_.rejects_new_group(id))
    return ledger_.respond(token, ErrorCode::invalid_commit_offset_size);
  // The source may have collected the offsets in many commits, so they may need several commands.
  auto next = offsets.begin();
  do {
    std::vector<OffsetToCommit> part;
    for (std::size_t bytes = id.size(); next != offsets.end(); ++next) {
      bytes += kOffsetBytesMin + next->topic.size() + next->metadata.size();
      if (!part.empty() && bytes > options_.command_bytes_max / 2) break;
      part.push_back(*next);
    }
    std::vector<std::byte> command;
    encode_copy(id, mark, reclaims, part, command);
    ledger_.propose(std::move(command), {.kind = Completion::Kind::code,
                                         .token = next == offsets.end() ? token : 0,
                                         .group = std::string(id),
                                         .offsets = static_cast<std::uint32_t>(part.size())});
  } while (next != offsets.end());
}

void Offsets::forget_topic(std::string_view group, std::string_view topic) {
  // A pending commit may belong to a recreated topic, whose offsets must not be deleted.
  if (commits_are_under_way(group)) return;
  std::vector<std::byte> command;
  encode_forget(group, {{topic, kAllPartitions}}, command);
  ledger_.propose(std::move(command), {.group = std::string(group)});
}

}  // namespace esc::coord
