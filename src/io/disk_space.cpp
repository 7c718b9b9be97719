#include <sys/stat.h>
#include <sys/statvfs.h>

#include "esc/io/disk_report.h"

namespace esc::io {
namespace {

DiskSpace measure(const std::string& directory) {
  struct statvfs space{};
  if (directory.empty() || ::statvfs(directory.c_str(), &space) != 0) return {};
  // File systems without a fixed inode table report 0 inodes.
  const bool no_files = space.f_files > 0 && space.f_favail == 0;
  return {.total_bytes = std::uint64_t{space.f_blocks} * space.f_frsize,
          .free_bytes = no_files ? 0 : std::uint64_t{space.f_bavail} * space.f_frsize,
          .total_inodes = space.f_files,
          .free_inodes = space.f_favail};
}

}  // namespace

DiskSpaces measure_disks(const std::string& data_directory, const std::string& log_directory) {
  DiskSpaces spaces{.data = measure(data_directory), .log = {}};
  struct stat data{};
  struct stat log{};
  const bool apart = !log_directory.empty() && ::stat(data_directory.c_str(), &data) == 0 &&
                     ::stat(log_directory.c_str(), &log) == 0 && data.st_dev != log.st_dev;
  if (apart) spaces.log = measure(log_directory);
  return spaces;
}

}  // namespace esc::io
