#include "capacity.h"

#include <algorithm>

#include "data_directory.h"
#include "esc/broker/raft_group_sizing.h"
#include "esc/io/posix_files.h"

namespace esc::app {

std::uint32_t expected_raft_groups(const Config& config, std::uint32_t cores) {
  if (!config.data_dir.empty()) {
    io::PosixFiles files;
    const auto stored = read_identity(files, config.data_dir).value_or(std::nullopt);
    if (stored) return stored->groups;
  }
  if (config.groups != 0) return config.groups;
  const std::uint32_t first = default_raft_groups(config, cores);
  const auto nodes = static_cast<std::uint32_t>(config.cluster.nodes.size());
  return nodes < 2 ? first : broker::raft_groups_for(first, cores, nodes);
}

std::vector<topo::UnusedPart> unused_capacity(const Config& config, const topo::Topology& topology,
                                              const topo::Plan& plan) {
  return topo::find_unused(
      topology, placement_request(config), plan,
      {.actual = expected_raft_groups(config, static_cast<std::uint32_t>(plan.cores.size())),
       .recommended_max = config.cluster.configured() ? broker::kRaftGroupsRecommendedMax : topo::kCoresMax});
}

Finding evaluate_unused(const topo::UnusedPart& part) {
  if (part.by_design) return {.subject = "unused CPUs", .event = "", .says = part.cause + "; " + part.fix};
  return {.grade = Grade::advice, .subject = "unused CPUs", .event = "", .says = part.cause, .fix = part.fix};
}

Finding evaluate_disk(const topo::MemberDisk& disk, bool holds_wal) {
  Finding finding{.subject = holds_wal ? "WAL disk" : "data disk", .event = "", .says = disk.name};
  if (!disk.stack.empty()) finding.says += " in " + disk.stack;
  switch (disk.cache) {
    case topo::WriteCache::unknown: finding.says += " does not report its write cache"; break;
    case topo::WriteCache::write_through: finding.says += " reports no volatile write cache"; break;
    case topo::WriteCache::with_fua:
      finding.says += " has a volatile write cache and supports FUA (Force Unit Access)";
      break;
    case topo::WriteCache::without_fua:
      finding.says += " has a volatile write cache and no FUA (Force Unit Access)";
      break;
  }
  if (!holds_wal || disk.cache != topo::WriteCache::without_fua) return finding;
  finding.grade = Grade::advice;
  finding.says +=
      ", so each WAL write waits for a separate cache flush; records are safe, but latency is higher";
  finding.fix =
      "put wal_dir on a disk with power-loss protection or FUA; do not change queue/write_cache in sysfs, "
      "which stops the flushes but leaves the cache volatile";
  return finding;
}

std::vector<Finding> check_disks(const Config& config) {
  const auto wal = topo::disks_of_directory("", config.wal_dir.empty() ? config.data_dir : config.wal_dir);
  std::vector<Finding> findings;
  findings.reserve(wal.size());
  for (const topo::MemberDisk& disk : wal) findings.push_back(evaluate_disk(disk, true));
  for (const topo::MemberDisk& disk : topo::disks_of_directory("", config.data_dir)) {
    if (std::ranges::find(wal, disk.name, &topo::MemberDisk::name) == wal.end())
      findings.push_back(evaluate_disk(disk, false));
  }
  return findings;
}

}  // namespace esc::app
