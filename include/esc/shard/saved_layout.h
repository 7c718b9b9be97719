// Reads the catalog::Layout that a node has saved in its data directory.
#pragma once

#include <string>

#include "esc/base/units.h"
#include "esc/catalog/layout.h"
#include "esc/io/disk.h"
#include "esc/replica/absent_replica.h"
#include "esc/replica/raft_group_directory.h"

namespace esc::shard {

[[nodiscard]] inline std::string layout_path(const std::string& data_directory) {
  return data_directory + "/layout";
}

// Fails with not_found unless Raft group 0 has been moved. The call blocks.
[[nodiscard]] inline Result<catalog::Layout> read_layout(io::Files& files,
                                                         const std::string& data_directory) {
  const auto bytes = io::read_whole_file(files, layout_path(data_directory), kMiB);
  if (!bytes) return std::unexpected(bytes.error());
  return catalog::decode_layout(*bytes);
}

// Returns true if Raft group 0 has been moved, so that the data directory need not have a catalog.
[[nodiscard]] inline bool may_lack_catalog(io::Files& files, const std::string& data_directory) {
  const std::string group_0 = data_directory + "/" + replica::group_directory(RaftGroupId(0));
  return files.exists(layout_path(data_directory)).value_or(true) ||
         replica::is_absent(files, group_0).value_or(true);
}

}  // namespace esc::shard
