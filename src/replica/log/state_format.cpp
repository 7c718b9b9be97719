#include "state_format.h"

#include <algorithm>
#include <map>

#include "esc/base/crc32c.h"
#include "esc/base/fields.h"

namespace esc::replica {
namespace {

// The newest value of each key.
using StateValues = std::map<std::string_view, ByteView>;
using StateTables = std::map<StateTable, StateValues>;

bool read_state_records(ByteView bytes, StateTables& tables) {
  ByteReader reader(bytes);
  while (!reader.at_end()) {
    const auto table = static_cast<StateTable>(reader.number<std::uint8_t>());
    const std::string_view key = as_text(reader.blob());
    const ByteView value = reader.blob();
    if (reader.failed()) return false;
    if (value.empty()) {
      tables[table].erase(key);
    } else {
      tables[table].insert_or_assign(key, value);
    }
  }
  return true;
}

// Builds each section by concatenating its table's values in key order, header first.
StateSections expand_sections(const StateTables& tables) {
  StateSections sections;
  for (const auto& [table, values] : tables) {
    if (holds_partition_state(table) || values.empty()) continue;
    ByteWriter section(sections[table]);
    for (const auto& [key, value] : values) section.bytes(value);
  }
  return sections;
}

// Calls visit(value) for each key of one partition. The table may also contain keys of deleted partitions.
void each_of_partition(const StateValues& values, PartitionId partition, const auto& visit) {
  const StateKey first = state_key(partition);
  const std::string_view prefix = as_text(first).substr(0, sizeof(std::uint32_t));
  for (auto at = values.lower_bound(prefix); at != values.end() && at->first.starts_with(prefix); ++at)
    visit(at->second);
}

bool expand_partition(StateTables& tables, std::uint64_t oldest_producer, CheckpointPartition& partition) {
  const PartitionId id = partition.identity.id;
  bool valid = true;
  each_of_partition(tables[StateTable::segments], id, [&](ByteView value) {
    ByteReader reader(value);
    partition.state.segments.push_back(decode_segment_value(reader));
    valid = valid && reader.at_end();
  });
  ByteWriter memory(partition.memory);
  each_of_partition(tables[StateTable::aborted], id, [&](ByteView value) {
    write_section(partition.memory, Section::aborted, [&] { memory.bytes(value); });
  });
  each_of_partition(tables[StateTable::producers], id, [&](ByteView value) {
    ByteReader reader(value);
    const auto serial = reader.number<std::uint64_t>();
    valid = valid && !reader.failed();
    if (!valid || serial < oldest_producer) return;  // evicted or expired
    write_section(partition.memory, Section::producers, [&] {
      memory.number(std::uint32_t{1});
      memory.bytes(value.subspan(sizeof serial));
    });
  });
  return valid;
}

}  // namespace

std::string state_file_path(const std::string& directory, std::uint64_t generation) {
  return directory + "/" + std::string(kStateFilePrefix) + std::to_string(generation);
}

Status expand_state(Checkpoint& checkpoint, ByteView file, const std::string& path) {
  const SavedState& state = checkpoint.state;
  if (file.size() < state.file_bytes) return damaged_checkpoint(path, "it is too short");
  file = file.first(state.file_bytes);
  if (crc32c(file) != state.file_crc) return damaged_checkpoint(path, "checksum mismatch");
  StateTables tables;
  if (!read_state_records(file, tables) || !read_state_records(state.tail, tables))
    return damaged_checkpoint(path, "its state records cannot be decoded");
  checkpoint.sections = expand_sections(tables);
  for (const auto& [key, value] : tables[StateTable::partitions]) {
    ByteReader reader(value);
    CheckpointPartition& partition =
        checkpoint.partitions.emplace_back(read_fields<CheckpointPartition>(reader));
    partition.memory_through = std::max(partition.memory_through, state.through);
    if (!reader.at_end() || key != as_text(state_key(partition.identity.id)) ||
        !expand_partition(tables, state.oldest_producer, partition))
      return damaged_checkpoint(path, "a partition cannot be decoded");
  }
  return {};
}

}  // namespace esc::replica
