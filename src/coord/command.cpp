// Encodes and decodes the group coordinator's commands.
#include "command.h"

#include <algorithm>

#include "in_order.h"

namespace esc::coord {
namespace {

void put_offsets(ByteWriter& writer, std::string_view group, const std::vector<OffsetToCommit>& offsets) {
  writer.text(group);
  writer.number(static_cast<std::uint32_t>(offsets.size()));
  for (const OffsetToCommit& offset : offsets) {
    writer.text(offset.topic);
    writer.bytes(offset.topic_id.bytes);
    writer.number(offset.known_at);
    writer.number(offset.partition);
    writer.number(offset.offset);
    writer.number(offset.leader_epoch);
    writer.text(offset.metadata);
  }
}

std::vector<std::byte> get_blob(ByteReader& reader) {
  const ByteView bytes = reader.blob();
  return {bytes.begin(), bytes.end()};
}

Member get_member(ByteReader& reader) {
  Member member;
  member.id = reader.text();
  if (reader.number<std::uint8_t>() != 0) member.instance = reader.text();
  member.client_id = reader.text();
  member.client_host = reader.text();
  member.session_timeout_ms = reader.number<std::int32_t>();
  member.rebalance_timeout_ms = reader.number<std::int32_t>();
  const std::uint32_t protocols = reader.count(8);
  for (std::uint32_t i = 0; i < protocols && !reader.failed(); ++i) {
    Protocol protocol;
    protocol.name = reader.text();
    protocol.metadata = get_blob(reader);
    member.protocols.push_back(std::move(protocol));
  }
  member.assignment = get_blob(reader);
  return member;
}

// Writes one bitmap per topic, which keeps any subset of a large topic compact.
void put_partitions(ByteWriter& writer, const Partitions& partitions) {
  std::uint32_t topics = 0;
  for (std::size_t i = 0; i < partitions.size(); ++i)
    topics += i == 0 || partitions[i].topic != partitions[i - 1].topic ? 1 : 0;
  writer.number(topics);
  for (auto at = partitions.begin(); at != partitions.end();) {
    writer.bytes(at->topic.bytes);
    std::vector<std::byte> bits;
    const wire::Uuid topic = at->topic;
    for (; at != partitions.end() && at->topic == topic; ++at) {
      const auto index = static_cast<std::size_t>(at->index);
      bits.resize(index / 8 + 1);
      bits[index / 8] |= std::byte{1} << index % 8;
    }
    writer.blob(bits);
  }
}

Partitions get_partitions(ByteReader& reader) {
  Partitions partitions;
  const std::uint32_t topics = reader.count(20);
  for (std::uint32_t i = 0; i < topics && !reader.failed(); ++i) {
    const wire::Uuid topic{read_fields<decltype(wire::Uuid::bytes)>(reader)};
    const ByteView bits = reader.blob();
    for (std::size_t index = 0; index < bits.size() * 8; ++index) {
      if ((bits[index / 8] >> index % 8 & std::byte{1}) != std::byte{0})
        partitions.push_back({topic, static_cast<std::int32_t>(index)});
    }
  }
  sort_unique(partitions);
  return partitions;
}

ConsumerMember get_consumer(ByteReader& reader) {
  ConsumerMember member;
  static_cast<Member&>(member) = get_member(reader);
  if (reader.number<std::uint8_t>() != 0) member.rack = reader.text();
  member.topics = read_fields<std::vector<std::string>>(reader);
  member.pattern = reader.text();
  member.assignor = reader.text();
  member.epoch = reader.number<std::int32_t>();
  member.previous_epoch = reader.number<std::int32_t>();
  member.assigned = get_partitions(reader);
  member.revoking = get_partitions(reader);
  return member;
}

}  // namespace

void put_member(ByteWriter& writer, const Member& member) {
  writer.text(member.id);
  writer.number(static_cast<std::uint8_t>(member.instance.has_value()));
  if (member.instance) writer.text(*member.instance);
  writer.text(member.client_id);
  writer.text(member.client_host);
  writer.number(member.session_timeout_ms);
  writer.number(member.rebalance_timeout_ms);
  writer.number(static_cast<std::uint32_t>(member.protocols.size()));
  for (const Protocol& protocol : member.protocols) {
    writer.text(protocol.name);
    writer.blob(protocol.metadata);
  }
  writer.blob(member.assignment);
}

void put_consumer(ByteWriter& writer, const ConsumerMember& member) {
  put_member(writer, member);
  writer.number(static_cast<std::uint8_t>(member.rack.has_value()));
  if (member.rack) writer.text(*member.rack);
  write_fields(writer, member.topics);
  writer.text(member.pattern);
  writer.text(member.assignor);
  writer.number(member.epoch);
  writer.number(member.previous_epoch);
  put_partitions(writer, member.assigned);
  put_partitions(writer, member.revoking);
}

void get_members(ByteReader& reader, StoredGroup& group) {
  for (std::uint32_t left = reader.count(1); left > 0 && !reader.failed(); --left) {
    Member member = get_member(reader);
    std::string id = member.id;
    group.members.insert_or_assign(std::move(id), std::move(member));
  }
}

void get_consumers(ByteReader& reader, StoredGroup& group) {
  for (std::uint32_t left = reader.count(1); left > 0 && !reader.failed(); --left) {
    ConsumerMember member = get_consumer(reader);
    std::string id = member.id;
    group.consumers.insert_or_assign(std::move(id), std::move(member));
  }
}

void encode_members(const Generation& generation, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, CommandKind::members);
  writer.text(generation.group);
  writer.number(generation.generation);
  writer.text(generation.protocol_type);
  writer.text(generation.protocol_name);
  writer.text(generation.leader);
  writer.number(static_cast<std::uint32_t>(generation.members.size()));
  for (const Member* member : generation.members) put_member(writer, *member);
}

void encode_consumers(const ConsumerChange& change, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, CommandKind::consumers);
  writer.text(change.group);
  writer.number(change.epoch);
  writer.number(change.known_at);
  writer.number(static_cast<std::uint32_t>(change.gone.size()));
  for (const std::string_view id : change.gone) writer.text(id);
  writer.number(static_cast<std::uint32_t>(change.changed.size()));
  for (const ConsumerMember* member : change.changed) put_consumer(writer, *member);
}

void encode_commit(std::string_view group, const std::vector<OffsetToCommit>& offsets,
                   std::vector<std::byte>& out, std::optional<std::int64_t> producer) {
  ByteWriter writer(out);
  write_fields(writer, producer ? CommandKind::stage : CommandKind::commit);
  if (producer) writer.number(*producer);
  put_offsets(writer, group, offsets);
}

void encode_forget(std::string_view group, const std::vector<OffsetName>& offsets,
                   std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, CommandKind::forget);
  writer.text(group);
  writer.number(static_cast<std::uint32_t>(offsets.size()));
  for (const OffsetName& offset : offsets) {
    writer.text(offset.topic);
    writer.number(offset.partition);
  }
}

void encode_remove(std::string_view group, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, CommandKind::remove);
  writer.text(group);
}

void encode_expire(std::int64_t until_ms, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, CommandKind::expire);
  writer.number(until_ms);
}

void encode_copy(std::string_view group, const CopyMark& mark, bool reclaims,
                 const std::vector<OffsetToCommit>& offsets, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, CommandKind::copy);
  write_fields(writer, mark);
  writer.number(static_cast<std::uint8_t>(reclaims));
  put_offsets(writer, group, offsets);
}

void encode_release(std::string_view group, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, CommandKind::release);
  writer.text(group);
}

std::optional<State::Decoded> State::decode(ByteView bytes) {
  ByteReader reader(bytes);
  Decoded command;
  command.kind = static_cast<CommandKind>(reader.number<std::uint8_t>());
  switch (command.kind) {
    case CommandKind::members: {
      command.group = reader.text();
      command.members.generation = reader.number<std::int32_t>();
      command.members.protocol_type = reader.text();
      command.members.protocol_name = reader.text();
      command.members.leader = reader.text();
      get_members(reader, command.members);
      break;
    }
    case CommandKind::consumers: {
      command.group = reader.text();
      command.members.generation = reader.number<std::int32_t>();
      command.members.known_at = reader.number<std::uint64_t>();
      command.gone = read_fields<std::vector<std::string>>(reader);
      get_consumers(reader, command.members);
      break;
    }
    case CommandKind::stage:
    case CommandKind::copy:
    case CommandKind::commit: {
      if (command.kind == CommandKind::stage) command.producer = reader.number<std::int64_t>();
      if (command.kind == CommandKind::copy) command.mark = read_fields<CopyMark>(reader);
      command.reclaims = command.kind == CommandKind::copy && reader.number<std::uint8_t>() != 0;
      command.group = reader.text();
      command.offsets = read_fields<std::vector<Decoded::Offset>>(reader);
      break;
    }
    case CommandKind::forget: {
      command.group = reader.text();
      const std::uint32_t count = reader.count(8);
      for (std::uint32_t i = 0; i < count && !reader.failed(); ++i) {
        Decoded::Offset& offset = command.offsets.emplace_back();
        offset.topic = reader.text();
        offset.partition = reader.number<std::int32_t>();
      }
      break;
    }
    case CommandKind::release:
    case CommandKind::remove: command.group = reader.text(); break;
    case CommandKind::expire: command.until_ms = reader.number<std::int64_t>(); break;
    case CommandKind::nothing: break;
    default: return std::nullopt;
  }
  if (!reader.at_end()) return std::nullopt;
  return command;
}

bool valid_command(ByteView command) {
  return State::decode(command).has_value();
}

std::string describe_command(ByteView bytes) {
  const auto command = State::decode(bytes);
  if (!command) return "?";
  std::string text;
  switch (command->kind) {
    case CommandKind::members:
      text = "members " + command->group + " generation=" + std::to_string(command->members.generation) +
             " protocol=" + command->members.protocol_name + " leader=" + command->members.leader + " [";
      for (const auto& [id, member] : command->members.members) text += (text.back() == '[' ? "" : " ") + id;
      return text + "]";
    case CommandKind::consumers:
      text = "consumers " + command->group + " epoch=" + std::to_string(command->members.generation) + " [";
      for (const auto& [id, member] : command->members.consumers) {
        text += (text.back() == '[' ? "" : " ") + id + "@" + std::to_string(member.epoch) + ":" +
                std::to_string(member.assigned.size()) + "-" + std::to_string(member.revoking.size());
      }
      for (const std::string& id : command->gone) text += (text.back() == '[' ? "" : " ") + id + " gone";
      return text + "]";
    case CommandKind::stage:
    case CommandKind::copy:
      text = command->kind == CommandKind::copy
                 ? "mirror " + std::to_string(command->mark.mirror) + " copies "
                 : "producer " + std::to_string(command->producer) + " stages ";
      [[fallthrough]];
    case CommandKind::commit:
    case CommandKind::forget:
      text += (command->kind == CommandKind::forget ? "forget " : "commit ") + command->group;
      for (const State::Decoded::Offset& offset : command->offsets) {
        text += " " + offset.topic + "-" + std::to_string(offset.partition);
        if (command->kind != CommandKind::forget) text += "=" + std::to_string(offset.value.offset);
      }
      return text;
    case CommandKind::remove: return "remove " + command->group;
    case CommandKind::release: return "release " + command->group;
    case CommandKind::expire: return "expire until=" + std::to_string(command->until_ms);
    case CommandKind::nothing: return "nothing";
  }
  return "?";
}

}  // namespace esc::coord
