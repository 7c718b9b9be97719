// Resources shared by all partition logs on one core, so that thousands of idle partitions cost little:
//   - an LRU cache of open segment files;
//   - iovec arrays for appends, which queue when all arrays are in use;
//   - a cache of read positions, so that sequential consumers skip the index lookup.
//
// Resources is not thread-safe and must outlive every PartitionLog that uses it.
#pragma once

#include <cstdint>
#include <memory>

#include "esc/io/disk.h"

namespace esc::store {

struct ResourceLimits {
  // The limit on open files. Files with unsynced writes always stay open, because the kernel reports
  // writeback errors only on open descriptors. Each dirty partition may therefore add one file beyond this
  // limit.
  std::uint32_t open_files_max = 2048;
  std::uint32_t appends_max = 32;  // appends in flight (4 KiB each); further ones queue
  // The limit on append bytes in flight, which only a single large append may exceed. A long device queue
  // would delay WAL writes.
  std::uint64_t append_bytes_max = 1024 * 1024;
  // The limit on read bytes in flight. It is small so that reads barely delay WAL writes on the same device.
  // While more append bytes than this are in flight, the limit rises to that amount, so that readers get as
  // much bandwidth as writers.
  std::uint32_t read_bytes = 128 * 1024;
  std::uint32_t opens_max = 16;         // opens and closes in flight; further ones queue
  std::uint32_t read_positions = 4096;  // 24 bytes each; a power of two
  std::uint32_t direct_blocks = 2048;   // files that can use O_DIRECT at once; 4 KiB each when in use
};

struct ResourceStats {
  std::uint64_t files_open = 0;  // currently open
  std::uint64_t opens = 0;       // since start
  std::uint64_t evictions = 0;   // closed because open_files_max was reached
  std::uint64_t position_hits = 0;
  std::uint64_t position_misses = 0;
  std::uint64_t appends_waited = 0;
  std::uint64_t direct_writes = 0;  // writes with O_DIRECT
};

class Resources {
 public:
  // Creates the resources. `files` closes open files when a partition log is destroyed, and may be null if
  // that happens only at process exit. `disk` and `files` must outlive the resources.
  [[nodiscard]] static std::unique_ptr<Resources> create(io::Disk& disk, io::Files* files,
                                                         const ResourceLimits& limits = {});
  virtual ~Resources() = default;
  [[nodiscard]] virtual const ResourceStats& stats() const = 0;
};

}  // namespace esc::store
