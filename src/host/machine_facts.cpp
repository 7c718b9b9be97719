#include "esc/host/machine_facts.h"

#include <mntent.h>
#include <pwd.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/sysinfo.h>
#include <sys/timex.h>
#include <sys/utsname.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <limits>
#include <memory>
#include <utility>
#include <vector>

#include "esc/host/descriptors.h"
#include "esc/io/kernel_loop.h"

namespace esc::host {
namespace {

// Returns true if the process has CAP_IPC_LOCK, which lifts RLIMIT_MEMLOCK. See capabilities(7).
bool may_lock_any_memory() {
  constexpr int kIpcLock = 14;
  std::ifstream status("/proc/self/status");
  for (std::string line; std::getline(status, line);) {
    if (!line.starts_with("CapEff:")) continue;
    const std::size_t digits = line.find_first_of("0123456789abcdef", 7);
    std::uint64_t capabilities = 0;
    if (digits != std::string::npos)
      std::from_chars(line.data() + digits, line.data() + line.size(), capabilities, 16);
    return (capabilities >> kIpcLock & 1) != 0;
  }
  return false;
}

std::uint64_t raise_locked_memory() {
  constexpr std::uint64_t kUnlimited = std::numeric_limits<std::uint64_t>::max();
  rlimit limit{};
  if (may_lock_any_memory() || ::getrlimit(RLIMIT_MEMLOCK, &limit) != 0) return kUnlimited;
  limit.rlim_cur = limit.rlim_max;
  (void)::setrlimit(RLIMIT_MEMLOCK, &limit);
  return limit.rlim_max == RLIM_INFINITY ? kUnlimited : limit.rlim_max;
}

std::string parent_directory(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "." : path.substr(0, std::max<std::size_t>(slash, 1));
}

StoragePlace::Contents contents_of(const std::string& directory) {
  namespace fs = std::filesystem;
  std::error_code error;
  auto contents = StoragePlace::Contents::nothing;
  for (fs::directory_iterator at(directory, error), end; !error && at != end; at.increment(error)) {
    const std::string name = at->path().filename();
    if (name == "node.toml" || name == "lock" || name.starts_with("group-"))
      return StoragePlace::Contents::data_of_escd;
    if (name != "lost+found") contents = StoragePlace::Contents::others;
  }
  return error ? StoragePlace::Contents::others : contents;
}

std::string user_name() {
  const passwd* const entry = ::getpwuid(::geteuid());
  return entry != nullptr ? entry->pw_name : std::to_string(::geteuid());
}

// Returns the mount points in a file in fstab(5) format, except noauto entries.
std::vector<std::string> mount_points(const std::string& file) {
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> table(::setmntent(file.c_str(), "re"), &::endmntent);
  std::vector<std::string> points;
  while (const mntent* entry = table == nullptr ? nullptr : ::getmntent(table.get())) {
    if (entry->mnt_dir[0] == '/' && ::hasmntopt(entry, "noauto") == nullptr)
      points.emplace_back(entry->mnt_dir);
  }
  return points;
}

std::filesystem::path resolved(const std::string& path) {
  std::error_code error;
  return std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
}

StoragePlace read_place(std::string key, const std::string& wanted) {
  std::string path = wanted;
  bool closed = false;
  while (path != "/" && path != "." && ::access(path.c_str(), F_OK) != 0) {
    closed = errno == EACCES;
    path = parent_directory(path);
  }
  StoragePlace place{.key = std::move(key), .path = path, .wanted = wanted, .closed = closed};
  struct statfs file_system{};
  if (::statfs(path.c_str(), &file_system) == 0) {
    place.file_system = static_cast<std::uint32_t>(file_system.f_type);
    place.free_bytes = std::uint64_t{file_system.f_bavail} * static_cast<std::uint64_t>(file_system.f_bsize);
  }
  struct stat status{};
  place.is_directory = ::stat(path.c_str(), &status) != 0 || S_ISDIR(status.st_mode);
  place.writable = ::access(path.c_str(), W_OK | X_OK) == 0;
  place.read_only = !place.writable && errno == EROFS;
  if (path == wanted && place.is_directory) place.contents = contents_of(path);
  place.unmounted = unmounted_above(wanted, "/etc/fstab", "/proc/self/mounts");
  return place;
}

}  // namespace

const std::string& io_uring_error() {
  static const Status probe = io::KernelLoop::probe_io_uring();
  static const std::string message = probe ? "" : probe.error().message;
  return message;
}

ClockState read_clock_state() {
  timex times{};                                           // modes = 0 only reads the state
  if (::adjtimex(&times) < 0) return ClockState::unknown;  // systemd's ProtectClock= forbids it
  return (times.status & STA_UNSYNC) == 0 ? ClockState::synchronized : ClockState::free;
}

std::string unmounted_above(const std::string& path, const std::string& fstab, const std::string& mounts) {
  const std::vector<std::string> planned = mount_points(fstab);
  const std::vector<std::string> mounted = mount_points(mounts);
  for (std::filesystem::path at = resolved(path); at.has_relative_path(); at = at.parent_path()) {
    const std::string point = at.string();
    if (std::ranges::find(mounted, point) != mounted.end()) return {};
    if (std::ranges::find(planned, point) == planned.end()) continue;
    return contents_of(point) == StoragePlace::Contents::nothing ? point : std::string();
  }
  return {};
}

std::string mount_point_of(const std::string& path) {
  const std::vector<std::string> mounted = mount_points("/proc/self/mounts");
  for (std::filesystem::path at = resolved(path); at.has_relative_path(); at = at.parent_path()) {
    if (std::ranges::find(mounted, at.string()) != mounted.end()) return at;
  }
  return "/";
}

MachineFacts read_machine(const std::string& data_dir, const std::string& wal_dir,
                          std::optional<std::uint64_t> cgroup_memory_bytes) {
  MachineFacts facts;
  utsname name{};
  if (::uname(&name) == 0) facts.kernel = name.release;
  facts.open_files_max = raise_descriptor_limit();
  facts.locked_bytes_max = raise_locked_memory();
  facts.io_uring_error = io_uring_error();
  struct sysinfo machine{};
  if (::sysinfo(&machine) == 0) facts.memory_bytes = std::uint64_t{machine.totalram} * machine.mem_unit;
  facts.cgroup_memory_bytes = cgroup_memory_bytes;
  facts.clock = read_clock_state();
  facts.user = user_name();
  if (!data_dir.empty()) facts.places.push_back(read_place("data_dir", data_dir));
  if (!wal_dir.empty() && wal_dir != data_dir) facts.places.push_back(read_place("wal_dir", wal_dir));
  return facts;
}

}  // namespace esc::host
