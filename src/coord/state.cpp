#include "esc/coord/state.h"

#include <algorithm>
#include <functional>

#include "command.h"
#include "consumer_protocol.h"
#include "esc/base/log_time.h"

namespace esc::coord {
namespace {

// Versions 1 to 3 are only read. Version 2 adds KIP-848 groups, and version 3 adds staged offsets. Version 4
// consists of state records. The staged offsets come first, and there is no group count. Each group has a
// CopyMark and `released_by`.
constexpr std::uint32_t kStateVersion = 4;
// The estimated overhead of a map node and its strings.
constexpr std::uint64_t kNodeBytes = 96;

std::uint64_t offset_bytes(const CommittedOffset& offset) {
  return kNodeBytes + offset.metadata.size();
}

std::uint64_t member_bytes(const Member& member) {
  std::uint64_t bytes = 2 * kNodeBytes + 2 * member.id.size() + member.client_id.size() +
                        member.client_host.size() + member.assignment.size();
  for (const Protocol& protocol : member.protocols)
    bytes += kNodeBytes + protocol.name.size() + protocol.metadata.size();
  return bytes;
}

std::uint64_t consumer_bytes(const ConsumerMember& member) {
  std::uint64_t bytes = member_bytes(member) + kNodeBytes + member.pattern.size() +
                        (member.assigned.size() + member.revoking.size()) * sizeof(TopicPartition);
  for (const std::string& topic : member.topics) bytes += sizeof(std::string) + topic.size();
  return bytes;
}

std::uint64_t topic_bytes(const std::string& name, const TopicOffsets& topic) {
  std::uint64_t bytes = kNodeBytes + name.size();
  for (const auto& [partition, offset] : topic.partitions) bytes += offset_bytes(offset);
  return bytes;
}

std::uint64_t group_bytes(const std::string& name, const StoredGroup& group) {
  std::uint64_t bytes = 2 * kNodeBytes + name.size();
  for (const auto& [id, member] : group.members) bytes += member_bytes(member);
  for (const auto& [id, member] : group.consumers) bytes += consumer_bytes(member);
  for (const auto& [topic, offsets] : group.topics) bytes += topic_bytes(topic, offsets);
  return bytes;
}

void put_group(ByteWriter& writer, const std::string& name, const StoredGroup& group) {
  write_fields(writer, name, group.generation, group.protocol_type, group.protocol_name, group.leader,
               group.empty_since_ms, static_cast<std::uint32_t>(group.members.size()));
  for (const auto& [id, member] : group.members) write_fields(writer, member);
  write_fields(writer, group.assigned_here, group.known_at,
               static_cast<std::uint32_t>(group.consumers.size()));
  for (const auto& [id, member] : group.consumers) put_consumer(writer, member);
  write_fields(writer, group.copy, group.released_by, group.topics);
}

StoredGroup get_group(ByteReader& reader, std::uint32_t version) {
  StoredGroup group;
  read_into(reader, group.generation, group.protocol_type, group.protocol_name, group.leader,
            group.empty_since_ms);
  get_members(reader, group);
  if (version >= 2) {
    read_into(reader, group.assigned_here, group.known_at);
    get_consumers(reader, group);
  }
  if (version >= 4) read_into(reader, group.copy, group.released_by);
  read_into(reader, group.topics);
  return group;
}

}  // namespace

const StoredGroup* State::find(std::string_view group) const {
  const auto found = groups_.find(group);
  return found == groups_.end() ? nullptr : &found->second;
}

bool State::apply(Index index, WallMs timestamp, ByteView bytes) {
  if (index <= applied_) return true;
  auto command = decode(bytes);
  if (!command) return false;
  advance(index, timestamp);
  // The coordinator also deletes offsets by itself, so `forget` is no sign of a client.
  if (command->kind != CommandKind::copy && command->kind != CommandKind::forget)
    release(command->group, log_time_ms_);
  switch (command->kind) {
    case CommandKind::members: set_members(*command, log_time_ms_); break;
    case CommandKind::consumers: change_consumers(*command, log_time_ms_); break;
    case CommandKind::commit: commit(*command, index, log_time_ms_); break;
    case CommandKind::stage: stage(*command, index); break;
    case CommandKind::forget: forget(*command); break;
    case CommandKind::copy: copy(*command, index, log_time_ms_); break;
    case CommandKind::remove:
      if (const auto found = groups_.find(command->group); found != groups_.end()) drop(found);
      break;
    case CommandKind::expire: expire(command->until_ms); break;
    case CommandKind::release:
    case CommandKind::nothing: break;
  }
  return true;
}

void State::advance(Index index, WallMs timestamp) {
  applied_ = index;
  if (was_far_ahead(log_time_ms_, timestamp)) clamp_timestamps(timestamp);
  log_time_ms_ = log_time_after(log_time_ms_, timestamp);
}

// Clamps stored timestamps to `now_ms` after a wrong clock has put them in the future.
void State::clamp_timestamps(std::int64_t now_ms) {
  for (auto& [name, group] : groups_) {
    before_change(name);
    group.empty_since_ms = std::min(group.empty_since_ms, now_ms);
    for (auto& [topic, offsets] : group.topics) {
      for (auto& [partition, offset] : offsets.partitions)
        offset.committed_ms = std::min(offset.committed_ms, now_ms);
    }
  }
}

void State::drop(std::map<std::string, StoredGroup, std::less<>>::iterator group) {
  before_change(group->first);
  bytes_ -= group_bytes(group->first, group->second);
  groups_.erase(group);
}

void State::set_members(Decoded& command, std::int64_t now_ms) {
  before_change(command.group);
  const auto [at, created] = groups_.try_emplace(command.group);
  StoredGroup& group = at->second;
  bytes_ -= created ? 0 : group_bytes(at->first, group);
  auto topics = std::move(group.topics);
  group = std::move(command.members);
  group.topics = std::move(topics);
  group.empty_since_ms = now_ms;
  bytes_ += group_bytes(at->first, group);
}

void State::change_consumers(Decoded& command, std::int64_t now_ms) {
  before_change(command.group);
  const auto [at, created] = groups_.try_emplace(command.group);
  StoredGroup& group = at->second;
  if (created || !group.assigned_here) {  // discard the classic membership, but keep the offsets
    if (!created) bytes_ -= group_bytes(at->first, group);
    auto topics = std::move(group.topics);
    group = {};
    group.topics = std::move(topics);
    group.assigned_here = true;
    group.protocol_type = kConsumerType;
    bytes_ += group_bytes(at->first, group);
  }
  for (const std::string& id : command.gone) {
    const auto member = group.consumers.find(id);
    if (member == group.consumers.end()) continue;
    bytes_ -= consumer_bytes(member->second);
    group.consumers.erase(member);
  }
  for (auto& [id, changed] : command.members.consumers) {
    const auto [member, came] = group.consumers.try_emplace(id);
    if (!came) bytes_ -= consumer_bytes(member->second);
    member->second = std::move(changed);
    bytes_ += consumer_bytes(member->second);
  }
  group.generation = command.members.generation;
  group.known_at = command.members.known_at;
  group.empty_since_ms = now_ms;
}

void State::commit(Decoded& command, Index index, std::int64_t now_ms) {
  before_change(command.group);
  const auto [at, created] = groups_.try_emplace(command.group);
  if (created) bytes_ += group_bytes(at->first, at->second);
  for (Decoded::Offset& offset : command.offsets) {
    drop_staged_before(index, command.group, offset.topic, offset.partition);
    const auto [topic, first] = at->second.topics.try_emplace(offset.topic);
    TopicOffsets& offsets = topic->second;
    if (!first && offsets.topic_id != offset.topic_id) {
      bytes_ -= topic_bytes(topic->first, offsets);
      offsets = {};
    }
    if (offsets.partitions.empty()) bytes_ += topic_bytes(topic->first, offsets);
    offsets.topic_id = offset.topic_id;
    offsets.known_at = std::max(offsets.known_at, offset.known_at);
    const auto [partition, fresh] = offsets.partitions.try_emplace(offset.partition);
    if (!fresh) bytes_ -= offset_bytes(partition->second);
    partition->second = std::move(offset.value);
    partition->second.committed_ms = now_ms;
    bytes_ += offset_bytes(partition->second);
  }
}

void State::forget(Decoded& command) {
  const auto group = groups_.find(command.group);
  if (group == groups_.end()) return;
  before_change(command.group);
  for (const Decoded::Offset& offset : command.offsets) {
    const auto topic = group->second.topics.find(offset.topic);
    if (topic == group->second.topics.end()) continue;
    bytes_ -= topic_bytes(topic->first, topic->second);
    if (offset.partition != kAllPartitions) topic->second.partitions.erase(offset.partition);
    if (offset.partition == kAllPartitions || topic->second.partitions.empty()) {
      group->second.topics.erase(topic);
    } else {
      bytes_ += topic_bytes(topic->first, topic->second);
    }
  }
}

void State::copy(Decoded& command, Index index, std::int64_t now_ms) {
  if (const StoredGroup* const group = find(command.group);
      group && !group->accepts(command.mark, command.reclaims))
    return;
  Decoded deleted{.group = command.group};
  const auto is_deleted = [](const Decoded::Offset& offset) { return offset.value.offset < 0; };
  std::ranges::copy_if(command.offsets, std::back_inserter(deleted.offsets), is_deleted);
  std::erase_if(command.offsets, is_deleted);
  commit(command, index, now_ms);
  forget(deleted);
  const auto group = groups_.find(command.group);
  group->second.copy = command.mark;
  if (group->second.topics.empty()) drop(group);
}

void State::release(std::string_view name, std::int64_t now_ms) {
  const auto group = groups_.find(name);
  if (group == groups_.end() || group->second.copy.mirror == 0) return;
  before_change(name);
  group->second.released_by = group->second.copy.mirror;
  group->second.copy = {};
  for (auto& [topic, offsets] : group->second.topics) {
    for (auto& [partition, offset] : offsets.partitions) offset.committed_ms = now_ms;
  }
}

// Retention starts when the last member leaves (KIP-211). In a group that only stores offsets, it starts at
// each offset's commit.
void State::expire(std::int64_t until_ms) {
  for (auto at = groups_.begin(); at != groups_.end();) {
    const auto group = at++;
    StoredGroup& stored = group->second;
    if (!stored.empty() || stored.copy.mirror != 0) continue;
    if (!stored.protocol_type.empty() && stored.empty_since_ms > until_ms) continue;
    const auto expired = [until_ms](const auto& offset) { return offset.second.committed_ms <= until_ms; };
    const auto loses_offsets = [&](const auto& topic) {
      return topic.second.partitions.empty() || std::ranges::any_of(topic.second.partitions, expired);
    };
    if (!stored.topics.empty() && std::ranges::none_of(stored.topics, loses_offsets)) continue;
    before_change(group->first);
    bytes_ -= group_bytes(group->first, stored);
    for (auto topic = stored.topics.begin(); topic != stored.topics.end();) {
      std::erase_if(topic->second.partitions, expired);
      topic = topic->second.partitions.empty() ? stored.topics.erase(topic) : std::next(topic);
    }
    if (stored.topics.empty()) {
      groups_.erase(group);
    } else {
      bytes_ += group_bytes(group->first, stored);
    }
  }
}

void State::append_group(std::string_view name, std::vector<std::byte>& out) const {
  ByteWriter writer(out);
  if (const auto group = groups_.find(name); group != groups_.end())
    put_group(writer, group->first, group->second);
}

void State::before_change(std::string_view group) {
  saver_.before_change(group, std::bind_front(&State::append_group, this));
}

void State::begin_saving(StateRecords& out, bool everything) {
  out.put(StateTable::consumer_groups, {}, [this](std::vector<std::byte>& header) {
    ByteWriter writer(header);
    writer.number(kStateVersion);
    writer.number(applied_.value());
    writer.number(log_time_ms_);
    write_fields(writer, staged_);
  });
  saver_.begin(out, everything);
}

bool State::save_some() {
  return saver_.save_some(groups_, std::bind_front(&State::append_group, this));
}

Status State::load(ByteView state) {
  ByteReader reader(state);
  const auto version = reader.number<std::uint32_t>();
  if (version == 0 || version > kStateVersion) {
    return fail(Errc::unsupported, "the consumer groups in the checkpoint have version " +
                                       std::to_string(version) +
                                       ", but this build reads only up to version " +
                                       std::to_string(kStateVersion) + ": use the build that wrote it");
  }
  State loaded;
  loaded.applied_ = Index(reader.number<std::uint64_t>());
  loaded.log_time_ms_ = reader.number<std::int64_t>();
  if (version == 4) loaded.load_staged(reader);
  const std::uint32_t groups = version == 4 ? 0 : reader.count(36);
  for (std::uint32_t i = 0; (version == 4 ? !reader.at_end() : i < groups) && !reader.failed(); ++i) {
    std::string name = reader.text();
    StoredGroup group = get_group(reader, version);
    loaded.bytes_ += group_bytes(name, group);
    if (!loaded.groups_.try_emplace(std::move(name), std::move(group)).second)
      return fail(Errc::corruption, "the checkpoint contains a consumer group twice");
  }
  if (version == 3) loaded.load_staged(reader);
  if (!reader.at_end()) return fail(Errc::corruption, "cannot decode the consumer groups in the checkpoint");
  *this = std::move(loaded);
  return {};
}

}  // namespace esc::coord
