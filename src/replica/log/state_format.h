// The format of state records, the key-value pairs in which checkpoints store state at feature level 4 and
// above (docs/formats/checkpoint.md), and the format of the metadata field that they replace.
#pragma once

#include <array>
#include <string>

#include "checkpoint_format.h"
#include "esc/base/state_records.h"

namespace esc::replica {

// The sections of a partition's encoded derived state. These values are stored on disk.
enum class Section : std::uint8_t {
  producers = 1,
  duplicates = 2,
  epochs = 3,
  transactions = 4,
  aborted = 5,
  mirror_mark = 6
};

// Writes a length-prefixed section. `body()` must append the contents to `out`.
void write_section(std::vector<std::byte>& out, Section kind, auto&& body) {
  ByteWriter writer(out);
  writer.number(static_cast<std::uint8_t>(kind));
  const std::size_t at = out.size();
  writer.number(std::uint32_t{0});
  body();
  store_le(out.data() + at, static_cast<std::uint32_t>(out.size() - at - sizeof(std::uint32_t)));
}

// The key of a state record that belongs to a partition. It consists of the partition id and a number, such
// as an offset. Both are big-endian, so that comparing keys byte by byte gives numeric order.
using StateKey = std::array<std::byte, 12>;
[[nodiscard]] inline StateKey state_key(PartitionId partition, std::int64_t number = 0) {
  StateKey key{};
  store_be(key.data(), partition.value());
  store_be(key.data() + sizeof(std::uint32_t), number);
  return key;
}

[[nodiscard]] std::string state_file_path(const std::string& directory, std::uint64_t generation);
inline constexpr std::string_view kStateFilePrefix = "state-";

// Returns true if the table belongs to the replica itself. Every other table is the section of a state
// machine.
[[nodiscard]] inline bool holds_partition_state(StateTable table) {
  return table >= StateTable::partitions && table <= StateTable::producers;
}

// These two convert between sections and Checkpoint::metadata, which has the tables 0 to 2 in order and no
// tags.
[[nodiscard]] std::vector<std::byte> encode_metadata(StateSections sections);
[[nodiscard]] Result<StateSections> decode_metadata(ByteView metadata);

// Fills in the sections and partitions of a decoded checkpoint from its state records. `file` holds the
// contents of its state file. `path` appears only in error messages.
[[nodiscard]] Status expand_state(Checkpoint& checkpoint, ByteView file, const std::string& path);

}  // namespace esc::replica
