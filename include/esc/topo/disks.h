// Finds the disks that hold a directory, through partitions, md RAID and the device mapper.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace esc::topo {

// How a disk makes a write durable, according to queue/write_cache and queue/fua in sysfs.
enum class WriteCache : std::uint8_t {
  unknown,
  write_through,  // every completed write is durable
  with_fua,       // the cache is volatile, but a write can bypass it (Force Unit Access)
  without_fua,    // the cache is volatile, so a flush must follow the write
};

struct MemberDisk {
  std::string name;     // "nvme0n1"
  std::string stack{};  // the virtual devices above it, such as "md0 (raid0) in dm-0 (vg-data)"
  WriteCache cache = WriteCache::unknown;
};

// Returns each disk once, sorted by name. The result is empty if the file system reports no block device,
// like tmpfs, btrfs and ZFS. `root` is the prefix for /sys.
[[nodiscard]] std::vector<MemberDisk> disks_of_directory(const std::string& root,
                                                         const std::string& directory);

}  // namespace esc::topo
