// The name of a Raft group's subdirectory, which is the same in the node's data directory and WAL directory.
#pragma once

#include <string>
#include <string_view>

#include "esc/base/ids.h"

namespace esc::replica {

inline constexpr std::string_view kGroupDirectoryPrefix = "group-";
// A file with the name of the directory and this suffix replaces a replica that has moved (absent_replica.h).
inline constexpr std::string_view kAbsentSuffix = ".absent";
// A file with this suffix stands for a replica that the node has never had.
inline constexpr std::string_view kAwaitedSuffix = ".awaited";

[[nodiscard]] inline std::string group_directory(RaftGroupId group) {
  return std::string(kGroupDirectoryPrefix) + std::to_string(group.value());
}

}  // namespace esc::replica
