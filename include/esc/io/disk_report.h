// Disk space and WAL write latency, for monitoring. The simulated disk yields an empty report.
#pragma once

#include <cstdint>
#include <string>

#include "esc/io/disk.h"

namespace esc::io {

struct DiskSpace {
  std::uint64_t total_bytes = 0;   // size of the file system, or 0 if unknown
  std::uint64_t free_bytes = 0;    // reported as 0 if no inode is free
  std::uint64_t total_inodes = 0;  // 0 if the file system has no fixed inode count
  std::uint64_t free_inodes = 0;
};

struct DiskSpaces {
  DiskSpace data;
  DiskSpace log;  // the WAL's file system; all zero if it is the same as that of `data`
};
// Measures the file systems of both directories, with two system calls each. Any thread may call it.
[[nodiscard]] DiskSpaces measure_disks(const std::string& data_directory, const std::string& log_directory);

struct DiskReport {
  std::uint64_t direct_writes = 0;    // number of durable WAL writes since startup
  std::uint64_t direct_write_ns = 0;  // their total time from submission to completion
  DiskSpaces space;
};

class DiskReporter {
 public:
  virtual ~DiskReporter() = default;
  // Returns the current figures. It makes system calls and must run on the loop's thread.
  [[nodiscard]] virtual DiskReport report_disk() const = 0;
};

[[nodiscard]] inline DiskReport report_disk(const Disk& disk) {
  const auto* const reporter = dynamic_cast<const DiskReporter*>(&disk);
  return reporter == nullptr ? DiskReport() : reporter->report_disk();
}

}  // namespace esc::io
