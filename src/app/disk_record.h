// Records outside the data directory on which disk the data is. Without such a record, the empty mount point
// of a missing disk looks like a first start.
//
// The record is a file in $XDG_STATE_HOME/escd or ~/.local/state/escd. A node writes it only if that
// directory is on another mount than the data, because the record must outlast the disk.
#pragma once

#include <optional>
#include <string>

namespace esc::app {

struct DiskRecord {
  std::string cluster_id;
  std::string file_system;  // f_fsid of statvfs(3)
  std::string mount_point;
};

// Describes the mount that has `directory` now, or would have it.
[[nodiscard]] DiskRecord describe_disk(const std::string& directory, const std::string& cluster_id);
// Returns an empty string if the user has no state directory.
[[nodiscard]] std::string disk_record_path(const std::string& directory);
[[nodiscard]] std::optional<DiskRecord> read_disk_record(const std::string& directory);
// This is best effort, because the user of a container often has no writable home directory.
void write_disk_record(const std::string& directory, const DiskRecord& record);

}  // namespace esc::app
