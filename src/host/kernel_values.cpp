#include "kernel_values.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/magic.h>
#include <mntent.h>
#include <sys/mount.h>
#include <sys/statfs.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cstring>
#include <filesystem>
#include <iterator>
#include <map>
#include <memory>
#include <sstream>

#include "esc/io/descriptor.h"

namespace esc::host {
namespace {

bool belongs_to_kernel(const std::string& path) {
  struct statfs info{};
  return ::statfs(path.c_str(), &info) == 0 &&
         (info.f_type == SYSFS_MAGIC || info.f_type == PROC_SUPER_MAGIC);
}

// Returns the line that the kernel would show after a write of `value`, such as "always [madvise] never".
std::string line_after_write(std::string line, std::string value) {
  if (line.contains('\t')) std::ranges::replace(value, ' ', '\t');
  if (std::erase(line, '[') + std::erase(line, ']') == 0) return value;
  const std::size_t at = fmt::format(" {} ", line).find(fmt::format(" {} ", value));
  return at == std::string::npos
             ? value
             : fmt::format("{}[{}]{}", line.substr(0, at), value, line.substr(at + value.size()));
}

// The kernel prints two adjacent CPUs as a range, unlike CpuSet::to_string().
std::string kernel_cpu_list(const topo::CpuSet& cpus) {
  std::string text;
  for (const std::uint32_t cpu : cpus.to_vector()) {
    if (cpu == 0 || !cpus.contains(cpu - 1)) {
      text += fmt::format("{}{}", text.empty() ? "" : ",", cpu);
    } else if (!cpus.contains(cpu + 1)) {
      text += fmt::format("-{}", cpu);
    }
  }
  return text;
}

// Unlike a remount with mount(2), fsconfig(2) leaves the other options and flags as they are.
Status set_mount_option(const Machine& machine, const std::string& point, const std::string& option) {
  if (!belongs_to_kernel(machine.root() + "/proc/self/mounts"))
    return fail(Errc::unsupported, "a copy has no mounted file systems");
  // glibc 2.34 has no wrappers for these calls.
  const io::Descriptor context(
      static_cast<int>(::syscall(SYS_fspick, AT_FDCWD, point.c_str(), FSPICK_CLOEXEC)));
  if (!context.valid() ||
      ::syscall(SYS_fsconfig, context.get(), FSCONFIG_SET_FLAG, option.c_str(), nullptr, 0) != 0 ||
      ::syscall(SYS_fsconfig, context.get(), FSCONFIG_CMD_RECONFIGURE, nullptr, nullptr, 0) != 0)
    return std::unexpected(system_error("cannot remount " + point));
  return {};
}

}  // namespace

std::vector<std::string> words_of(const std::string& text) {
  std::istringstream in(text);
  return {std::istream_iterator<std::string>(in), {}};
}

topo::CpuSet cpus_in(std::string_view list) {
  return topo::CpuSet::parse(list).value_or(topo::CpuSet());
}

std::optional<topo::CpuSet> parse_cpu_mask(std::string_view text) {
  topo::CpuSet cpus;
  for (std::uint32_t base = 0;; base += 32) {
    const std::size_t comma = text.rfind(',');
    const std::string_view digits = comma == std::string_view::npos ? text : text.substr(comma + 1);
    std::uint32_t word = 0;
    const auto [end, error] = std::from_chars(digits.data(), digits.data() + digits.size(), word, 16);
    if (error != std::errc() || end != digits.data() + digits.size() || (word != 0 && base >= topo::kCpusMax))
      return std::nullopt;
    for (std::uint32_t bit = 0; bit < 32; ++bit) {
      if ((word >> bit & 1) != 0) cpus.add(base + bit);
    }
    if (comma == std::string_view::npos) return cpus;
    text = text.substr(0, comma);
  }
}

std::string format_cpu_mask(const topo::CpuSet& cpus) {
  std::vector<std::uint32_t> words(1);
  for (const std::uint32_t cpu : cpus.to_vector()) {
    words.resize(cpu / 32 + 1);
    words.back() |= 1U << cpu % 32;
  }
  std::string text = fmt::format("{:x}", words.back());
  for (std::size_t i = words.size() - 1; i > 0; --i) text += fmt::format(",{:08x}", words[i - 1]);
  return text;
}

std::optional<Mount> find_mount(const Machine& machine, const std::string& directory) {
  std::error_code error;
  const std::string path =
      std::filesystem::weakly_canonical(std::filesystem::absolute(directory, error), error).string() + "/";
  const std::unique_ptr<std::FILE, int (*)(std::FILE*)> table(
      ::setmntent((machine.root() + "/proc/self/mounts").c_str(), "re"), &::endmntent);
  if (error || table == nullptr) return std::nullopt;
  std::map<std::string, Mount> above;  // by mount point, so the outermost comes first
  mntent entry{};
  char buffer[8192];
  while (::getmntent_r(table.get(), &entry, buffer, sizeof buffer) != nullptr) {
    const std::string point = entry.mnt_dir;
    if (point == "/" || path.starts_with(point + "/"))
      above[point] =
          Mount{entry.mnt_fsname, point, entry.mnt_type, ::hasmntopt(&entry, "discard") != nullptr};
  }
  for (const auto& [point, mount] : above) {
    if (mount.device == above.rbegin()->second.device) return mount;
  }
  return std::nullopt;
}

std::optional<std::string> read_kernel_value(const Machine& machine, const Location& location) {
  if (location.kind == Location::Kind::discard) {
    const auto mount = find_mount(machine, location.path);
    if (!mount || mount->device != location.key) return std::nullopt;
    return mount->discard ? "discard" : "nodiscard";
  }
  const std::string line = machine.line(location.path);
  if (line.empty()) return std::nullopt;
  if (location.kind == Location::Kind::cpu_mask) {
    const auto cpus = parse_cpu_mask(line);
    return cpus ? std::optional(cpus->to_string()) : std::nullopt;
  }
  if (location.kind == Location::Kind::cpu_list) return cpus_in(line).to_string();
  if (const std::size_t open = line.find('['); open != std::string::npos)
    return line.substr(open + 1, line.find(']') - open - 1);
  return fmt::format("{}", fmt::join(words_of(line), " "));
}

Status affinity_failure(int error) {
  if (error == EIO || error == EPERM)
    return fail(Errc::unsupported, "the kernel does not let this interrupt move");
  if (error == ENOSPC)
    return fail(Errc::io_error,
                "these CPUs have no free interrupt vector; lower tuning.cores, or reduce the queues of the "
                "network cards with ethtool -L");
  return fail(Errc::io_error, std::string("the kernel rejects these CPUs: ") + std::strerror(error));
}

Status write_kernel_value(const Machine& machine, const Location& location, const std::string& value) {
  if (location.kind == Location::Kind::discard) return set_mount_option(machine, location.path, value);
  const std::string path = machine.root() + location.path;
  const bool is_copy = !belongs_to_kernel(path);
  std::string text = location.kind == Location::Kind::cpu_mask ? format_cpu_mask(cpus_in(value)) : value;
  if (location.kind == Location::Kind::cpu_list) text = kernel_cpu_list(cpus_in(value));
  if (is_copy) text = line_after_write(machine.line(location.path), text);
  text += '\n';
  const io::Descriptor file(::open(path.c_str(), O_WRONLY | O_CLOEXEC));
  if (file.valid() && ::write(file.get(), text.data(), text.size()) >= 0 &&
      (!is_copy || ::ftruncate(file.get(), std::ssize(text)) == 0))
    return {};
  if (file.valid() && location.kind == Location::Kind::cpu_list) return affinity_failure(errno);
  return std::unexpected(system_error("cannot write " + path));
}

}  // namespace esc::host
