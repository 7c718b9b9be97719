// What a loop knows of its disk beyond the contract, for operators. The simulator's knows nothing.
#pragma once

#include <cstdint>
#include <string>

#include "esc/io/disk.h"

namespace esc::io {

struct DiskSpace {
  std::uint64_t total_bytes = 0;   // of a file system; 0: unknown
  std::uint64_t free_bytes = 0;    // none when it has no room for more files
  std::uint64_t total_inodes = 0;  // 0: the file system has no fixed number
  std::uint64_t free_inodes = 0;
};

struct DiskSpaces {
  DiskSpace data;
  DiskSpace log;  // of the write-ahead logs; unknown when it is the same file system
};
// Two system calls for each directory, on any thread.
[[nodiscard]] DiskSpaces measure_disks(const std::string& data_directory, const std::string& log_directory);

struct DiskReport {
  std::uint64_t direct_writes = 0;    // durable ones of the log, since the start
  std::uint64_t direct_write_ns = 0;  // that they took together, from the submission to the completion
  DiskSpaces space;
};

class DiskReporter {
 public:
  virtual ~DiskReporter() = default;
  // On the loop's thread. One system call.
  [[nodiscard]] virtual DiskReport report_disk() const = 0;
};

[[nodiscard]] inline DiskReport report_disk(const Disk& disk) {
  const auto* const reporter = dynamic_cast<const DiskReporter*>(&disk);
  return reporter == nullptr ? DiskReport() : reporter->report_disk();
}

}  // namespace esc::io
