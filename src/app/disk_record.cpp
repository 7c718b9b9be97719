#include "disk_record.h"

#include <fmt/format.h>
#include <sys/statvfs.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <tuple>

#include "esc/base/crc32c.h"
#include "esc/host/machine_facts.h"
#include "esc/io/posix_files.h"

namespace esc::app {
namespace {

namespace fs = std::filesystem;

fs::path state_directory() {
  const char* const state = ::secure_getenv("XDG_STATE_HOME");
  if (state != nullptr && *state == '/') return fs::path(state) / "escd";
  const char* const home = ::secure_getenv("HOME");
  return home != nullptr && *home == '/' ? fs::path(home) / ".local/state/escd" : fs::path();
}

}  // namespace

DiskRecord describe_disk(const std::string& directory, const std::string& cluster_id) {
  const std::string mount_point = host::mount_point_of(directory);
  struct statvfs status{};
  std::ignore = ::statvfs(mount_point.c_str(), &status);
  return {cluster_id, fmt::format("{:x}", status.f_fsid), mount_point};
}

// The name does not depend on symbolic links, which may be on the missing disk.
std::string disk_record_path(const std::string& directory) {
  const fs::path state = state_directory();
  std::error_code ignored;
  const std::string path = (fs::absolute(directory, ignored) / "").lexically_normal();
  return state.empty() ? "" : (state / fmt::format("disk-{:08x}", crc32c(as_bytes(path)))).string();
}

std::optional<DiskRecord> read_disk_record(const std::string& directory) {
  std::ifstream file(disk_record_path(directory));
  DiskRecord record;
  for (std::string* const line : {&record.cluster_id, &record.file_system, &record.mount_point})
    std::getline(file, *line);
  return file ? std::optional(record) : std::nullopt;
}

void write_disk_record(const std::string& directory, const DiskRecord& record) {
  const std::string state = state_directory();
  if (state.empty()) return;
  io::PosixFiles files;
  const std::string path = disk_record_path(directory);
  if (host::mount_point_of(state) == record.mount_point) {
    std::ignore = files.remove(path);
  } else if (files.make_directories(state)) {
    const std::string text =
        fmt::format("{}\n{}\n{}\n", record.cluster_id, record.file_system, record.mount_point);
    std::ignore = io::write_file_atomically(files, path, as_bytes(text));
  }
}

}  // namespace esc::app
