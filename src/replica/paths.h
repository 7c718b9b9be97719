// The files and directories in a replica's data directory that several components use.
#pragma once

#include <string>
#include <string_view>

namespace esc::replica {

inline constexpr std::string_view kIncarnationFile = "incarnation";

[[nodiscard]] inline std::string parent_path(const std::string& path) {
  const std::size_t slash = path.find_last_of('/');
  if (slash == std::string::npos) return ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

[[nodiscard]] inline std::string incarnation_path(const std::string& directory) {
  return directory + "/" + std::string(kIncarnationFile);
}

[[nodiscard]] inline std::string partitions_path(const std::string& directory) {
  return directory + "/partitions";
}

[[nodiscard]] inline std::string event_ids_path(const std::string& directory) {
  return directory + "/ids";
}

}  // namespace esc::replica
