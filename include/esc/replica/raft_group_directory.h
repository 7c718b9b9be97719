// The name of a Raft group's subdirectory, which is the same in the node's data directory and WAL directory.
#pragma once

#include <string>
#include <string_view>

#include "esc/base/ids.h"

namespace esc::replica {

inline constexpr std::string_view kGroupDirectoryPrefix = "group-";

[[nodiscard]] inline std::string group_directory(RaftGroupId group) {
  return std::string(kGroupDirectoryPrefix) + std::to_string(group.value());
}

}  // namespace esc::replica
