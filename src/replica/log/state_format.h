// The format of state records, the key-value pairs in which checkpoints store state
// (docs/formats/checkpoint.md).
#pragma once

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

[[nodiscard]] std::string state_file_path(const std::string& directory, std::uint64_t generation);
inline constexpr std::string_view kStateFilePrefix = "state-";

// Returns true if the table belongs to the replica itself. Every other table is the section of a state
// machine.
[[nodiscard]] inline bool holds_partition_state(StateTable table) {
  return table >= StateTable::partitions && table <= StateTable::producers;
}

// Fills in the sections and partitions of a decoded checkpoint from its state records. `file` holds the
// contents of its state file. `path` appears only in error messages.
[[nodiscard]] Status expand_state(Checkpoint& checkpoint, ByteView file, const std::string& path);

}  // namespace esc::replica
