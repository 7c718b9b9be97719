// Collects facts about the machine's kernel, resource limits, clock and storage. requirements.h evaluates
// them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace esc::host {

// Describes a configured directory or, if that is missing or inaccessible, its nearest visible ancestor.
struct StoragePlace {
  // The kind of files in the directory. A suggested fix must never change the owner of other programs' files.
  enum class Contents : std::uint8_t { nothing, data_of_escd, others };

  std::string key;  // "data_dir" or "wal_dir"
  std::string path;
  std::string wanted;             // the configured path, or empty if it equals `path`
  std::uint64_t file_system = 0;  // f_type of statfs(2)
  std::uint64_t free_bytes = 0;
  bool is_directory = true;
  bool writable = true;
  bool read_only = false;  // the file system is mounted read-only
  bool closed = false;     // this user lacks search permission on `path`
  Contents contents = Contents::others;
  std::string unmounted;  // the directory's mount point in /etc/fstab, if it is not mounted
};

enum class ClockState : std::uint8_t { synchronized, free, unknown };
[[nodiscard]] ClockState read_clock_state();

// Returns why this process cannot use io_uring, or an empty string. The probe runs once, so that all callers
// get the same result.
[[nodiscard]] const std::string& io_uring_error();

struct MachineFacts {
  std::string kernel;                                // "6.1.0-18-amd64"
  std::string io_uring_error;                        // empty if io_uring works
  std::uint64_t open_files_max = 0;                  // the hard RLIMIT_NOFILE
  std::uint64_t locked_bytes_max = 0;                // the hard RLIMIT_MEMLOCK, or UINT64_MAX if unlimited
  std::uint64_t memory_bytes = 0;                    // physical memory, or 0 if unknown
  std::optional<std::uint64_t> cgroup_memory_bytes;  // the control group's limit, if any
  ClockState clock = ClockState::unknown;
  std::string user;  // the user that runs this process
  std::vector<StoragePlace> places;
};

// Collects the facts. As a side effect, raises the process's soft limits to the hard limits.
[[nodiscard]] MachineFacts read_machine(const std::string& data_dir, const std::string& wal_dir,
                                        std::optional<std::uint64_t> cgroup_memory_bytes);

// Returns the mount point in `fstab` that contains `path`, if it is empty and not mounted. Otherwise returns
// an empty string. Ignores noauto entries. The file `mounts` lists the current mounts in fstab format.
[[nodiscard]] std::string unmounted_above(const std::string& path, const std::string& fstab,
                                          const std::string& mounts);
// Returns the mount point of the file system that has `path`, or would have it.
[[nodiscard]] std::string mount_point_of(const std::string& path);

}  // namespace esc::host
