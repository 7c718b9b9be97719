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
  // writeback errors only on open descriptors. The number of open files can therefore exceed the limit by one
  // for each partition with unsynced writes.
  std::uint32_t open_files_max = 2048;
  // The limit on appends in flight. Each needs an iovec array of 4 KiB. Further appends wait in a queue.
  std::uint32_t appends_max = 32;
  // The limit on the total size of the appends in flight. It keeps the device queue short, because a long
  // queue would delay WAL writes. An append that is larger than the limit runs alone. The buffer pool
  // for O_DIRECT appends has about twice this size.
  std::uint64_t append_bytes_max = 1024 * 1024;
  // The limit on the total size of the reads in flight. It is small so that reads barely delay WAL writes on
  // the same device. If the appends in flight are larger in total than this value, their size becomes the
  // read limit. Readers thus get as much bandwidth as writers. See also Resources::scale_read_limit().
  std::uint32_t read_bytes = 128 * 1024;
  // The limit on open and close operations in flight. Further operations wait in a queue.
  std::uint32_t opens_max = 16;
  // The number of entries in the cache of read positions. It must be a power of two. An entry takes 24 bytes.
  std::uint32_t read_positions = 4096;
  // The number of files that can be written with O_DIRECT at the same time. Each such file keeps a copy of
  // its last 4 KiB block in memory.
  std::uint32_t direct_blocks = 2048;
};

struct ResourceStats {
  std::uint64_t files_open = 0;  // currently open
  std::uint64_t opens = 0;       // since start
  std::uint64_t evictions = 0;   // closed because open_files_max was reached
  std::uint64_t position_hits = 0;
  std::uint64_t position_misses = 0;
  std::uint64_t appends_waited = 0;
  std::uint64_t direct_writes = 0;  // writes with O_DIRECT
  std::uint64_t direct_reads = 0;
};

class Resources {
 public:
  // Creates the resources. `files` is used to close the open files of a partition log that is destroyed. It
  // may be null if partition logs are destroyed only at process exit. `disk` and `files` must outlive the
  // resources.
  [[nodiscard]] static std::unique_ptr<Resources> create(io::Disk& disk, io::Files* files,
                                                         const ResourceLimits& limits = {});
  virtual ~Resources() = default;
  [[nodiscard]] virtual const ResourceStats& stats() const = 0;
  // Sets the limit on reads in flight to `factor` times ResourceLimits::read_bytes.
  virtual void scale_read_limit(std::uint32_t factor) = 0;
};

}  // namespace esc::store
