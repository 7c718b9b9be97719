// Encodes and decodes the group coordinator's commands.
#include "command.h"

#include "in_order.h"

namespace esc::coord {
namespace {

void put_offsets(ByteWriter& writer, std::string_view group, const std::vector<OffsetToCommit>& offsets) {
  write_fields(writer, group, static_cast<std::uint32_t>(offsets.size()));
  for (const OffsetToCommit& each : offsets) {
    write_fields(writer, each.topic, each.topic_id.bytes, each.known_at, each.partition, each.offset,
                 each.leader_epoch, each.metadata);
  }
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

}  // namespace

void put_consumer(ByteWriter& writer, const ConsumerMember& member) {
  write_fields(writer, member);
  put_partitions(writer, member.assigned);
  put_partitions(writer, member.revoking);
}

void get_members(ByteReader& reader, StoredGroup& group) {
  for (std::uint32_t left = reader.count(1); left > 0 && !reader.failed(); --left) {
    auto member = read_fields<Member>(reader);
    std::string id = member.id;
    group.members.insert_or_assign(std::move(id), std::move(member));
  }
}

void get_consumers(ByteReader& reader, StoredGroup& group) {
  for (std::uint32_t left = reader.count(1); left > 0 && !reader.failed(); --left) {
    auto member = read_fields<ConsumerMember>(reader);
    member.assigned = get_partitions(reader);
    member.revoking = get_partitions(reader);
    std::string id = member.id;
    group.consumers.insert_or_assign(std::move(id), std::move(member));
  }
}

void encode_members(const Generation& generation, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, CommandKind::members, generation.group, generation.generation,
               generation.protocol_type, generation.protocol_name, generation.leader, generation.members);
}

void encode_consumers(const ConsumerChange& change, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, CommandKind::consumers, change.group, change.epoch, change.known_at, change.gone);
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
  write_fields(writer, CommandKind::forget, group, static_cast<std::uint32_t>(offsets.size()));
  for (const OffsetName& offset : offsets) write_fields(writer, offset.topic, offset.partition);
}

void encode_remove(std::string_view group, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, CommandKind::remove, group);
}

void encode_expire(std::int64_t until_ms, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, CommandKind::expire, until_ms);
}

void encode_copy(std::string_view group, const CopyMark& mark, bool reclaims,
                 const std::vector<OffsetToCommit>& offsets, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, CommandKind::copy, mark, reclaims);
  put_offsets(writer, group, offsets);
}

void encode_release(std::string_view group, std::vector<std::byte>& out) {
  ByteWriter writer(out);
  write_fields(writer, CommandKind::release, group);
}

std::optional<State::Decoded> State::decode(ByteView bytes) {
  ByteReader reader(bytes);
  Decoded command;
  StoredGroup& group = command.members;
  command.kind = static_cast<CommandKind>(reader.number<std::uint8_t>());
  switch (command.kind) {
    case CommandKind::members:
      read_into(reader, command.group, group.generation, group.protocol_type, group.protocol_name,
                group.leader);
      get_members(reader, group);
      break;
    case CommandKind::consumers:
      read_into(reader, command.group, group.generation, group.known_at, command.gone);
      get_consumers(reader, group);
      break;
    case CommandKind::stage:
    case CommandKind::copy:
    case CommandKind::commit: {
      if (command.kind == CommandKind::stage) command.producer = reader.number<std::int64_t>();
      if (command.kind == CommandKind::copy) read_into(reader, command.mark, command.reclaims);
      read_into(reader, command.group, command.offsets);
      break;
    }
    case CommandKind::forget: {
      command.group = reader.text();
      const std::uint32_t count = reader.count(8);
      for (std::uint32_t i = 0; i < count && !reader.failed(); ++i) {
        Decoded::Offset& offset = command.offsets.emplace_back();
        read_into(reader, offset.topic, offset.partition);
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
