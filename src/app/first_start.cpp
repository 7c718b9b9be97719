#include "first_start.h"

#include <fmt/format.h>

#include <filesystem>

#include "disk_record.h"
#include "identity_file.h"

namespace esc::app {
namespace {

namespace fs = std::filesystem;

// Returns a subdirectory that has the data of a node, or an empty string. An extracted archive of
// /var/lib/escd has its data three levels down.
std::string nested_data(const std::string& directory) {
  constexpr int kDepthMax = 4;
  int entries_left = 10'000;
  std::error_code error;
  for (fs::recursive_directory_iterator at(directory, fs::directory_options::skip_permission_denied, error),
       end;
       !error && at != end && entries_left-- > 0; at.increment(error)) {
    std::error_code ignored;
    if (fs::exists(identity_path(at->path()), ignored)) return at->path();
    if (at.depth() >= kDepthMax) at.disable_recursion_pending();
  }
  return {};
}

// A volatile file system is another one after each reboot.
std::optional<DiskRecord> earlier_disk(const Config& config) {
  const auto record = config.allow_volatile_storage ? std::nullopt : read_disk_record(config.data_dir);
  return record && (!config.cluster.configured() || record->cluster_id == config.cluster.id) ? record
                                                                                             : std::nullopt;
}

}  // namespace

Status check_first_start(const Config& config) {
  const auto refuse = [&config](const std::string& text) {
    return fail(Errc::invalid_argument,
                fmt::format("data directory {} has no data, but {}", config.data_dir, text));
  };
  if (const std::string nested = nested_data(config.data_dir); !nested.empty())
    return refuse(
        fmt::format("its subdirectory {} does. If that is a restored backup, move its contents up, or "
                    "set data_dir to it; otherwise move it elsewhere",
                    nested));
  const bool is_member = config.cluster.nodes.size() > 1;
  if (const auto earlier = earlier_disk(config)) {
    const DiskRecord now = describe_disk(config.data_dir, {});
    const std::string otherwise = "To start without that data, delete " + disk_record_path(config.data_dir);
    if (earlier->mount_point.size() > now.mount_point.size())
      return refuse(
          fmt::format("it had data on a disk at {}, where nothing is mounted now: mount the disk. {}",
                      earlier->mount_point, otherwise));
    if (!is_member && earlier->file_system != now.file_system)
      return refuse(fmt::format(
          "it had the data of cluster {} on another file system: mount that disk, or restore a backup. {}",
          earlier->cluster_id, otherwise));
  }
  if (config.cluster.configured() || config.node.cluster_id.empty()) return {};
  return refuse(fmt::format(
      "node.cluster_id expects that of cluster {}: mount the disk, correct data_dir, or restore a "
      "backup. To start a new cluster, remove node.cluster_id",
      config.node.cluster_id));
}

bool has_replaced_disk(const Config& config) {
  const auto earlier = earlier_disk(config);
  return config.cluster.nodes.size() > 1 && earlier &&
         earlier->file_system != describe_disk(config.data_dir, {}).file_system;
}

// A member keeps the id of its first file system, so that it does not bootstrap after a restart either.
void record_disk(const Config& config, const std::string& cluster_id) {
  if (config.allow_volatile_storage) return;
  DiskRecord record = describe_disk(config.data_dir, cluster_id);
  if (const auto earlier = earlier_disk(config); earlier && config.cluster.nodes.size() > 1)
    record.file_system = earlier->file_system;
  write_disk_record(config.data_dir, record);
}

}  // namespace esc::app
