#include "esc/host/requirements.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <limits>

#include "esc/base/epoll_cost.h"
#include "esc/base/units.h"
#include "esc/host/descriptors.h"

namespace esc::host {
namespace {

std::string memory_size(std::uint64_t bytes) {
  if (bytes < kGiB) return fmt::format("{} MiB", bytes / kMiB);
  return fmt::format("{:.1f} GiB", static_cast<double>(bytes) / static_cast<double>(kGiB));
}

Finding evaluate_io_uring(IoChoice choice, const MachineFacts& facts) {
  Finding finding{.subject = "io_uring", .event = "", .says = "works"};
  if (facts.io_uring_error.empty()) {
    if (choice != IoChoice::epoll) return finding;
    finding.says = "works, but tuning.io_backend is epoll";
    finding.fix = "remove that setting";
  } else {
    const auto [cause, fix] = cause_and_fix(facts.io_uring_error);
    finding.says = cause;
    finding.fix = fix.empty() ? "see dmesg" : fix;
  }
  if (choice == IoChoice::io_uring) {
    finding.grade = Grade::failure;
    finding.says += ", and tuning.io_backend forbids the fallback to epoll";
    finding.fix += "; or set tuning.io_backend = \"auto\"";
  } else {
    finding.grade = Grade::advice;
    finding.event = choice == IoChoice::epoll ? "epoll_chosen" : "io_uring_unavailable";
    finding.warns = choice != IoChoice::epoll;
    finding.says += fmt::format(", so the node uses epoll. {}", kEpollCost);
  }
  return finding;
}

// A known file system. Most type numbers come from linux/magic.h.
struct FileSystem {
  std::uint64_t type;
  std::string_view name;
  std::string_view failure;  // empty if the file system is suitable
  std::string_view fix;
  bool is_volatile = false;
};
constexpr std::string_view kInMemory = "all data is lost at a reboot";
constexpr std::string_view kOnDisk = "choose a directory on a disk";
constexpr std::string_view kElsewhere = "write durability and latency depend on another program";
constexpr std::string_view kLocal = "choose a directory on a local disk";
constexpr std::array kFileSystems = {
    FileSystem{0x01021994, "tmpfs", kInMemory, kOnDisk, true},
    FileSystem{0x858458f6, "ramfs", kInMemory, kOnDisk, true},
    FileSystem{0x794c7630, "overlayfs", "the data is deleted together with the container",
               "mount a volume there", true},
    FileSystem{0x6969, "NFS", kElsewhere, kLocal},
    FileSystem{0xff534d42, "CIFS", kElsewhere, kLocal},
    FileSystem{0xfe534d42, "SMB", kElsewhere, kLocal},
    FileSystem{0x01021997, "9p", kElsewhere, kLocal},
    FileSystem{0x65735546, "FUSE", kElsewhere, kLocal},
    FileSystem{0xef53, "ext4", "", ""},
    FileSystem{0x58465342, "XFS", "", ""},
    FileSystem{0x9123683e, "btrfs", "", ""},
    FileSystem{0x2fc12fc1, "ZFS", "", ""},
};

// Explains why the directory is unusable. An operator may run the suggested fix as root without checking it,
// so the fix must not change the owner of other programs' files or hide a missing mount.
Finding evaluate_unusable(const StoragePlace& place, const std::string& user) {
  const std::string& wanted = place.wanted.empty() ? place.path : place.wanted;
  const std::string make = fmt::format("sudo install -d -o {} -m 750 ", user);
  Finding finding{.grade = Grade::failure, .subject = place.key, .event = "", .says = place.path};
  if (!place.is_directory) {
    finding.says += " is not a directory";
    finding.fix = "specify a directory; escd creates it if necessary";
  } else if (place.read_only) {
    finding.says += " is on a file system that is mounted read-only";
    finding.fix =
        "see dmesg for disk errors, after which Linux remounts read-only; or choose a directory on another "
        "disk";
  } else if (place.closed) {
    finding.says = fmt::format("{} is below {}, which the user {} cannot access", wanted, place.path, user);
    finding.fix = "choose a directory that this user can access, such as /var/lib/escd";
  } else if (wanted != place.path) {
    finding.says =
        fmt::format("{} does not exist, and the user {} cannot create it in {}", wanted, user, place.path);
    finding.fix = make + wanted;
  } else if (place.contents == StoragePlace::Contents::data_of_escd) {
    finding.says += fmt::format(" is not writable by the user {}, and contains escd data", user);
    finding.fix =
        fmt::format("start escd as the user that owns the data, or run sudo chown -R {} {}", user, wanted);
  } else if (place.contents == StoragePlace::Contents::nothing) {
    finding.says += fmt::format(" is empty, and is not writable by the user {}", user);
    finding.fix =
        fmt::format("if a disk belongs there, mount it; if the directory is new, run {}{}", make, wanted);
  } else {
    finding.says += fmt::format(" is not writable by the user {}, and contains unrelated files", user);
    finding.fix = fmt::format("create a dedicated directory with {}{}escd, and set {} = \"{}escd\"", make,
                              wanted.ends_with('/') ? wanted : wanted + "/", place.key,
                              wanted.ends_with('/') ? wanted : wanted + "/");
  }
  return finding;
}

// Reports an empty mount point as a failure, so that it is not mistaken for a first start.
Finding evaluate_unmounted(const StoragePlace& place) {
  return {
      .grade = Grade::failure,
      .subject = place.key,
      .event = "",
      .says = fmt::format("nothing is mounted at {}, but /etc/fstab lists a disk for it", place.unmounted),
      .fix =
          fmt::format("sudo mount {}; to store the data without that disk, remove the line from /etc/fstab",
                      place.unmounted)};
}

Finding evaluate_place(const StoragePlace& place, std::uint64_t least_bytes, const std::string& user,
                       bool allows_volatile) {
  if (!place.unmounted.empty()) return evaluate_unmounted(place);
  if (!place.is_directory || !place.writable) return evaluate_unusable(place, user);
  Finding finding{.subject = place.key, .event = "volatile_directory", .says = place.path};
  const auto known = std::ranges::find(kFileSystems, place.file_system, &FileSystem::type);
  if (known != kFileSystems.end()) finding.says += fmt::format(" is on {}", known->name);
  if (known != kFileSystems.end() && !known->failure.empty()) {
    finding.grade = Grade::risk;
    finding.says += fmt::format(": {}", known->failure);
    finding.fix = known->fix;
    if (known->is_volatile && !allows_volatile) {
      finding.grade = Grade::failure;
      finding.event = "";
      finding.fix += "; for data that may be lost, set allow_volatile_storage = true";
    }
    return finding;
  }
  finding.says += fmt::format(", {} free", memory_size(place.free_bytes));
  if (place.free_bytes < least_bytes) {
    finding.grade = Grade::risk;
    finding.event = "little_space";
    finding.says += fmt::format(", but the write-ahead logs alone may take {}", memory_size(least_bytes));
    finding.fix = "free some space, or choose a directory on a larger disk";
  }
  return finding;
}

Finding evaluate_open_files(const Requirements& needs, const MachineFacts& facts) {
  const std::uint32_t wanted = needs.connections_per_core;
  const std::uint32_t possible =
      connections_of_core(facts.open_files_max, needs.cores, needs.files_per_core, wanted);
  Finding finding{.subject = "open files",
                  .event = "few_descriptors",
                  .says = fmt::format("{} allowed, enough for {} clients", facts.open_files_max, wanted)};
  if (possible >= wanted) return finding;
  finding.grade = Grade::risk;
  finding.says =
      fmt::format("{} allowed, enough for {} clients per core, but tuning.limits.connections_max is {}",
                  facts.open_files_max, possible, wanted);
  finding.fix =
      "raise the limit (LimitNOFILE in the unit, ulimit -Hn in a shell), or lower "
      "tuning.limits.connections_max";
  return finding;
}

Finding evaluate_locked_memory(const Requirements& needs, const MachineFacts& facts) {
  const std::uint64_t wanted = needs.locked_bytes;
  const bool unlimited = facts.locked_bytes_max == std::numeric_limits<std::uint64_t>::max();
  Finding finding{
      .subject = "locked memory",
      .event = "little_locked_memory",
      .says = unlimited ? "no limit" : fmt::format("{} allowed", memory_size(facts.locked_bytes_max))};
  if (facts.locked_bytes_max >= wanted) return finding;
  finding.grade = Grade::advice;
  finding.says += fmt::format(", but {} is needed, so the kernel must map the WAL buffers for each write",
                              memory_size(wanted));
  finding.fix = "raise the limit (LimitMEMLOCK=infinity in the unit, ulimit -Hl in a shell)";
  return finding;
}

Finding evaluate_memory(std::uint64_t needed, const MachineFacts& facts) {
  const bool limited = facts.cgroup_memory_bytes && *facts.cgroup_memory_bytes < facts.memory_bytes;
  const std::uint64_t there = limited ? *facts.cgroup_memory_bytes : facts.memory_bytes;
  const std::string_view whose = limited ? "the control group allows" : "the machine has";
  Finding finding{.subject = "memory",
                  .event = "little_memory",
                  .says = fmt::format("{} {}, and this configuration uses up to about {}", whose,
                                      memory_size(there), memory_size(needed))};
  if (there == 0 || there >= needed) return finding;
  finding.grade = Grade::risk;
  finding.says += ", so the kernel may kill the process under load";
  finding.fix =
      limited ? "raise the limit (MemoryMax in the unit, --memory of a container), or lower tuning.cores or "
                "tuning.memory"
              : "lower tuning.cores or tuning.memory";
  return finding;
}

}  // namespace

bool uses_epoll(IoChoice choice, std::string_view io_uring_error) {
  return choice == IoChoice::epoll || (choice == IoChoice::automatic && !io_uring_error.empty());
}

Finding evaluate_clock(ClockState clock) {
  Finding finding{.subject = "clock", .event = "free_clock", .says = "synchronized"};
  if (clock == ClockState::unknown)
    finding.says = "this process is not permitted to query the synchronization status";
  if (clock != ClockState::free) return finding;
  finding.grade = Grade::advice;
  finding.says = "not synchronized; record timestamps and retention depend on this clock";
  finding.fix = "install chrony, or run timedatectl set-ntp true";
  return finding;
}

std::vector<Finding> evaluate_machine(const Requirements& needs, const MachineFacts& facts) {
  std::vector<Finding> findings{{.subject = "kernel", .event = "", .says = "Linux " + facts.kernel},
                                evaluate_io_uring(needs.io_backend, facts)};
  const std::uint64_t logs = needs.raft_groups * needs.wal_bytes_per_raft_group;
  for (const StoragePlace& place : facts.places)
    findings.push_back(evaluate_place(place, place.key == "data_dir" && facts.places.size() > 1 ? 0 : logs,
                                      facts.user, needs.allows_volatile_storage));
  findings.push_back(evaluate_open_files(needs, facts));
  if (!uses_epoll(needs.io_backend, facts.io_uring_error))
    findings.push_back(evaluate_locked_memory(needs, facts));
  findings.push_back(evaluate_memory(needs.memory_bytes, facts));
  findings.push_back(evaluate_clock(facts.clock));
  return findings;
}

}  // namespace esc::host
