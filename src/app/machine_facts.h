// What this machine gives a node, as it is: read here, judged in requirements.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "esc/app/config.h"

namespace esc::app {

// A directory of the configuration, or the nearest one above it that this user can see.
struct StoragePlace {
  // What the directory holds: nobody may be told to give away what belongs to others.
  enum class Contents : std::uint8_t { nothing, data_of_escd, others };

  std::string key;  // data_dir, wal_dir
  std::string path;
  std::string wanted;             // as configured; empty: it is `path`
  std::uint64_t file_system = 0;  // f_type of statfs(2)
  std::uint64_t free_bytes = 0;
  bool is_directory = true;
  bool writable = true;
  bool read_only = false;  // the file system is, for everybody
  bool closed = false;     // this user may not look below `path`
  Contents contents = Contents::others;
  std::string unmounted;  // /etc/fstab has a disk for this directory, and it is not mounted
};

enum class ClockState : std::uint8_t { synchronized, free, unknown };

struct MachineFacts {
  std::string kernel;                                // "6.1.0-18-amd64"
  std::string io_uring_error;                        // empty: it works
  std::uint64_t open_files_max = 0;                  // the hard limit: the node raises its own to that
  std::uint64_t locked_bytes_max = 0;                // likewise; without a limit the largest number
  std::uint64_t memory_bytes = 0;                    // of the machine; 0: unknown
  std::optional<std::uint64_t> cgroup_memory_bytes;  // the control group's limit, if any
  ClockState clock = ClockState::unknown;
  std::string user;  // that runs this process
  std::vector<StoragePlace> places;
};

// Raises the limits of this process as far as they go.
[[nodiscard]] MachineFacts read_machine(const Config& config,
                                        std::optional<std::uint64_t> cgroup_memory_bytes);

// The mount point of `fstab` in which `path` lies, when nothing is mounted there and it is empty; without one
// nothing. Those that are mounted by hand (noauto) do not count. `mounts`: what is mounted, in the same form.
[[nodiscard]] std::string unmounted_above(const std::string& path, const std::string& fstab,
                                          const std::string& mounts);

}  // namespace esc::app
