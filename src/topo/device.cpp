#include "device.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>

#include <algorithm>
#include <cstring>
#include <filesystem>

#include "esc/topo/disks.h"
#include "files.h"

namespace esc::topo {
namespace {

namespace fs = std::filesystem;

constexpr int kStackedDevicesMax = 8;  // recursion limit for stacks such as dm on md on partitions

// The numa_node file of a PCI device holds -1 if the firmware reports no node.
std::optional<std::uint32_t> read_node(const fs::path& file) {
  const auto text = read_text(file.string());
  if (!text || text->empty() || (*text)[0] < '0' || (*text)[0] > '9') return std::nullopt;
  return static_cast<std::uint32_t>(std::strtoul(text->c_str(), nullptr, 10));
}

// Returns the sysfs directory of the whole device if `device` is a partition, and otherwise `device`.
fs::path whole_device(const fs::path& device) {
  std::error_code error;
  return fs::exists(device / "partition", error) ? device.parent_path() : device;
}

std::optional<std::uint32_t> node_of_sysfs_device(fs::path device, int depth) {
  std::error_code error;
  device = fs::canonical(device, error);
  if (error) return std::nullopt;
  for (fs::path at = device; at.has_relative_path(); at = at.parent_path()) {
    if (const auto node = read_node(at / "numa_node")) return node;
  }
  if (depth >= kStackedDevicesMax) return std::nullopt;
  for (const auto& member : fs::directory_iterator(whole_device(device) / "slaves", error)) {
    if (const auto node = node_of_sysfs_device(member.path(), depth + 1)) return node;
  }
  return std::nullopt;
}

std::string read_attribute(const fs::path& file) {
  const std::string text = read_text(file.string()).value_or("");
  return text.substr(0, text.find('\n'));
}

WriteCache write_cache_of(const fs::path& disk) {
  const std::string mode = read_attribute(disk / "queue/write_cache");
  const std::string fua = read_attribute(disk / "queue/fua");
  if (mode == "write through") return WriteCache::write_through;
  if (mode != "write back" || fua.empty()) return WriteCache::unknown;
  return fua == "0" ? WriteCache::without_fua : WriteCache::with_fua;
}

// A virtual device can report FUA although its members lack it, so only the members count.
void collect_disks(const fs::path& link, const std::string& stack, int depth,
                   std::vector<MemberDisk>& disks) {
  std::error_code error;
  const fs::path device = whole_device(fs::canonical(link, error));
  if (error || depth > kStackedDevicesMax) return;
  std::string name = device.filename();
  const fs::directory_iterator members(device / "slaves", error);
  if (members == fs::directory_iterator()) {
    if (std::ranges::find(disks, name, &MemberDisk::name) == disks.end())
      disks.push_back({.name = name, .stack = stack, .cache = write_cache_of(device)});
    return;
  }
  const std::string detail = read_attribute(device / "md/level") + read_attribute(device / "dm/name");
  if (!detail.empty()) name += " (" + detail + ")";
  if (!stack.empty()) name += " in " + stack;
  for (const auto& member : members) collect_disks(member.path(), name, depth + 1, disks);
}

// Returns "major:minor" for the directory or its nearest existing parent.
std::optional<std::string> device_number_of(const std::string& directory) {
  if (directory.empty()) return std::nullopt;
  std::error_code error;
  fs::path at = fs::absolute(directory, error);
  if (error) return std::nullopt;
  struct stat info{};
  while (::stat(at.c_str(), &info) != 0) {
    if (!at.has_relative_path()) return std::nullopt;
    at = at.parent_path();
  }
  return std::to_string(major(info.st_dev)) + ":" + std::to_string(minor(info.st_dev));
}

// Returns the interface that has this IP address, or an empty string (as for 0.0.0.0 or a host name).
std::string interface_of(const std::string& address) {
  in_addr v4{};
  in6_addr v6{};
  const bool is_v4 = inet_pton(AF_INET, address.c_str(), &v4) == 1;
  const bool is_v6 = !is_v4 && inet_pton(AF_INET6, address.c_str(), &v6) == 1;
  ifaddrs* list = nullptr;
  if ((!is_v4 && !is_v6) || getifaddrs(&list) != 0) return {};
  std::string name;
  for (const ifaddrs* entry = list; entry != nullptr && name.empty(); entry = entry->ifa_next) {
    if (entry->ifa_addr == nullptr) continue;
    if (is_v4 && entry->ifa_addr->sa_family == AF_INET) {
      sockaddr_in at{};
      std::memcpy(&at, entry->ifa_addr, sizeof at);
      if (at.sin_addr.s_addr == v4.s_addr) name = entry->ifa_name;
    } else if (is_v6 && entry->ifa_addr->sa_family == AF_INET6) {
      sockaddr_in6 at{};
      std::memcpy(&at, entry->ifa_addr, sizeof at);
      if (std::memcmp(&at.sin6_addr, &v6, sizeof v6) == 0) name = entry->ifa_name;
    }
  }
  freeifaddrs(list);
  return name;
}

}  // namespace

std::optional<std::uint32_t> numa_node_of_block_device(const std::string& root,
                                                       const std::string& major_minor) {
  return node_of_sysfs_device(fs::path(root + "/sys/dev/block") / major_minor, 0);
}

std::optional<std::uint32_t> numa_node_of_directory(const std::string& root, const std::string& directory) {
  const auto number = device_number_of(directory);
  return number ? numa_node_of_block_device(root, *number) : std::nullopt;
}

std::vector<MemberDisk> disks_of_directory(const std::string& root, const std::string& directory) {
  std::vector<MemberDisk> disks;
  if (const auto number = device_number_of(directory))
    collect_disks(root + "/sys/dev/block/" + *number, "", 0, disks);
  std::ranges::sort(disks, {}, &MemberDisk::name);
  return disks;
}

std::optional<std::uint32_t> numa_node_of_address(const std::string& root, const std::string& address) {
  const std::string interface = interface_of(address);
  if (interface.empty()) return std::nullopt;
  return read_node(fs::path(root + "/sys/class/net") / interface / "device/numa_node");
}

}  // namespace esc::topo
