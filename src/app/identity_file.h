// Reads and writes `node.toml`, which stores a data directory's cluster id, node id and number of Raft
// groups. The file has `key = value` lines, and the last line is a checksum of the others. Release 0.1.0
// neither writes nor verifies the checksum.
//
// Error messages include the path.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "esc/base/ids.h"
#include "esc/base/result.h"
#include "esc/io/disk.h"

namespace esc::app {

struct IdentityFile {
  std::string cluster_id;
  NodeId node{0};
  std::uint32_t groups = 0;
  std::uint32_t later_groups = 0;  // how many of the Raft groups were added after bootstrap
  bool clustered = false;          // the node is a member of a cluster
  bool began_alone = false;        // created as a single node, even if nodes were added later
  bool sealed = true;              // the file has a checksum
};

[[nodiscard]] std::string identity_path(const std::string& data_directory);
// Returns nullopt if the file does not exist.
[[nodiscard]] Result<std::optional<IdentityFile>> read_identity(io::Files& files,
                                                                const std::string& data_directory);
[[nodiscard]] Status write_identity(io::Files& files, const std::string& data_directory,
                                    const IdentityFile& identity);

}  // namespace esc::app
