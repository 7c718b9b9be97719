#include "state_format.h"

#include <algorithm>
#include <map>

#include "esc/base/crc32c.h"

namespace esc::replica {
namespace {

// The newest value of each key.
using StateValues = std::map<std::string_view, ByteView>;
using StateTables = std::array<StateValues, std::to_underlying(StateTable::producers) + 1>;

bool read_state_records(ByteView bytes, StateTables& tables) {
  ByteReader reader(bytes);
  while (!reader.at_end()) {
    const auto table = reader.number<std::uint8_t>();
    const std::string_view key = as_text(reader.blob());
    const ByteView value = reader.blob();
    if (reader.failed() || table >= tables.size()) return false;
    if (value.empty()) {
      tables[table].erase(key);
    } else {
      tables[table].insert_or_assign(key, value);
    }
  }
  return true;
}

// Builds each metadata section by concatenating its table's values in key order, header first.
void expand_metadata(const StateTables& tables, std::vector<std::byte>& metadata) {
  const auto parts = std::span(tables).first(std::to_underlying(StateTable::transactional_ids) + 1);
  if (std::ranges::all_of(parts, &StateValues::empty)) return;
  ByteWriter writer(metadata);
  writer.number(static_cast<std::uint32_t>(parts.size()));
  for (const StateValues& values : parts) {
    std::vector<std::byte> part;
    for (const auto& [key, value] : values) ByteWriter(part).bytes(value);
    writer.blob(part);
  }
}

// Calls visit(value) for each key of one partition. The table may also contain keys of deleted partitions.
void each_of_partition(const StateValues& values, PartitionId partition, const auto& visit) {
  const StateKey first = state_key(partition);
  const std::string_view prefix = as_text(first).substr(0, sizeof(std::uint32_t));
  for (auto at = values.lower_bound(prefix); at != values.end() && at->first.starts_with(prefix); ++at)
    visit(at->second);
}

bool expand_partition(const StateTables& tables, std::uint64_t oldest_producer,
                      CheckpointPartition& partition) {
  const auto table = [&](StateTable name) -> const StateValues& { return tables[std::to_underlying(name)]; };
  const PartitionId id = partition.identity.id;
  bool valid = true;
  each_of_partition(table(StateTable::segments), id, [&](ByteView value) {
    ByteReader reader(value);
    partition.state.segments.push_back(decode_segment_value(reader));
    valid = valid && reader.at_end();
  });
  ByteWriter memory(partition.memory);
  each_of_partition(table(StateTable::aborted), id, [&](ByteView value) {
    write_section(partition.memory, Section::aborted, [&] { memory.bytes(value); });
  });
  each_of_partition(table(StateTable::producers), id, [&](ByteView value) {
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
  if (checkpoint.level < kLevelOfStateRecords) return {};
  const SavedState& state = checkpoint.state;
  if (file.size() < state.file_bytes) return damaged_checkpoint(path, "it is too short");
  file = file.first(state.file_bytes);
  if (crc32c(file) != state.file_crc) return damaged_checkpoint(path, "checksum mismatch");
  StateTables tables;
  if (!read_state_records(file, tables) || !read_state_records(state.tail, tables))
    return damaged_checkpoint(path, "its state records cannot be decoded");
  expand_metadata(tables, checkpoint.metadata);
  for (const auto& [key, value] : tables[std::to_underlying(StateTable::partitions)]) {
    ByteReader reader(value);
    CheckpointPartition& partition = checkpoint.partitions.emplace_back(decode_partition_value(reader));
    partition.memory_through = std::max(partition.memory_through, state.through);
    if (!reader.at_end() || key != as_text(state_key(partition.identity.id)) ||
        !expand_partition(tables, state.oldest_producer, partition))
      return damaged_checkpoint(path, "a partition cannot be decoded");
  }
  return {};
}

}  // namespace esc::replica
