#include "esc/catalog/splits.h"

#include "esc/base/text.h"
#include "esc/catalog/placement.h"
#include "esc/catalog/raft_group_sizing.h"

namespace esc::catalog {
namespace {

// A replica applies no deletion while it writes the checkpoint of a split, so it must not run out of space.
constexpr std::uint64_t kSplitFreeBytesMin = 512 * kMiB;

bool is_nearly_full(const ReportedDisk& disk) {
  return disk.total_bytes > 0 && disk.free_bytes < kSplitFreeBytesMin;
}

// A split cannot be canceled and needs every voter to finish, so it begins only if all of them work.
std::string replicas_problem(const Catalog& catalog, const NodeOptions& options,
                             const ClusterReports& reports, RaftGroupId parent) {
  const Placement* const known = catalog.placement(parent);
  const Placement placement = known == nullptr ? Placement() : *known;
  if (placement.moving()) return "it is being moved; wait until the move has ended";
  const LedGroup* const led = newest_report(reports, parent);
  if (led == nullptr) return "it has no leader; see esctl cluster status";
  for (const NodeId node : placed_nodes(placement, listed_nodes(catalog, options))) {
    const std::string name = "node " + std::to_string(node.value());
    const auto report = reports.find(node);
    if (report == reports.end() || std::ranges::count(led->in_sync, node) == 0)
      return "its replica on " + name + " is not in sync; see esctl cluster status";
    if (is_nearly_full(report->second.data_disk) || is_nearly_full(report->second.wal_disk))
      return name + " has less than 512 MiB of free disk space; delete data or add space";
  }
  return {};
}

// Internal topics stay, because each Raft group has its own canary partition.
Result<std::vector<PartitionId>> choose_partitions(const Catalog& catalog, const SplitRaftGroup& request) {
  const std::set<std::string_view> named(request.topics.begin(), request.topics.end());
  std::set<std::string_view> unused = named;
  std::vector<PartitionId> chosen;
  bool takes_next = false;
  for (const auto& [name, topic] : catalog.topics()) {
    if (name.starts_with("__") || (!named.empty() && !named.contains(name))) continue;
    for (const PartitionAssignment& assignment : topic.partitions) {
      if (assignment.group != request.parent) continue;
      unused.erase(name);
      if (std::exchange(takes_next, !takes_next) || !named.empty()) chosen.push_back(assignment.id);
    }
  }
  if (!unused.empty()) {
    return fail(Errc::not_found,
                "it has no partition of topic " + shown(*unused.begin()) + " that can move; check the name");
  }
  std::ranges::sort(chosen);
  return chosen;
}

}  // namespace

std::string split_in_progress(const Split& split) {
  return "Raft group " + std::to_string(split.parent.value()) +
         " is being split; wait until esctl cluster placement shows that the split has finished";
}

Result<command::BeginSplit> begin_split(const Catalog& catalog, const NodeOptions& options,
                                        const ClusterReports& reports, const SplitRaftGroup& request) {
  const RaftGroupCount count = group_count(catalog, options);
  if (listed_nodes(catalog, options).size() < 2)
    return fail(Errc::unsupported,
                "a split needs a cluster; on a single node, use esctl cluster raft-groups");
  if (count.groups >= kRaftGroupsMax)
    return fail(Errc::too_large,
                "a cluster can have " + std::to_string(kRaftGroupsMax) + " Raft groups at most");
  // A forced reconfiguration of Raft group 0 can lose a split. Repeating the split restores the routing.
  if (const LedGroup* const lost = newest_report(reports, RaftGroupId(count.groups));
      lost != nullptr && lost->parent != request.parent) {
    return fail(Errc::busy, "the cluster metadata has lost Raft group " + std::to_string(count.groups) +
                                "; first repeat the command that created it");
  }
  auto partitions = choose_partitions(catalog, request);
  if (!partitions) return std::unexpected(std::move(partitions.error()));
  if (std::string problem = replicas_problem(catalog, options, reports, request.parent); !problem.empty())
    return fail(Errc::busy, std::move(problem));
  return command::BeginSplit{{request.parent, RaftGroupId(count.groups), *std::move(partitions)},
                             {.groups = count.groups + 1, .later = count.later + 1}};
}

std::optional<command::FinishSplit> finish_split(const Catalog& catalog, const ClusterReports& reports) {
  const Split* const split = catalog.split();
  const LedGroup* const led = split == nullptr ? nullptr : newest_report(reports, split->child);
  if (led == nullptr || !led->origin_settled) return std::nullopt;
  return command::FinishSplit{split->child};
}

}  // namespace esc::catalog
