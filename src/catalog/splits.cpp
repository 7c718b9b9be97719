#include "esc/catalog/splits.h"

#include "esc/base/text.h"
#include "esc/catalog/placement.h"
#include "esc/catalog/raft_group_sizing.h"
#include "esc/catalog/replication_factor.h"

namespace esc::catalog {
namespace {

bool is_nearly_full(const ReportedDisk& disk) {
  return disk.total_bytes > 0 && disk.free_bytes < kSplitFreeBytesMin;
}

// A split cannot be canceled and needs every voter to finish, so it begins only if all of them work.
Status check_replicas(const Catalog& catalog, const NodeOptions& options, const ClusterReports& reports,
                      RaftGroupId parent) {
  const Placement* const known = catalog.placement(parent);
  const Placement placement = known == nullptr ? Placement() : *known;
  if (placement.moving()) return fail(Errc::busy, "it is being moved; wait until the move has ended");
  const LedGroup* const led = newest_report(reports, parent);
  if (led == nullptr) return fail(Errc::busy, "it has no leader; see esctl cluster status");
  for (const NodeId node : placed_nodes(placement, listed_nodes(catalog, options))) {
    const std::string name = "node " + std::to_string(node.value());
    const auto report = reports.find(node);
    if (report != reports.end() &&
        (is_nearly_full(report->second.data_disk) || is_nearly_full(report->second.wal_disk)))
      return fail(Errc::no_space, name + " has less than " + std::to_string(kSplitFreeBytesMin / kMiB) +
                                      " MiB of free disk space; delete data or add space");
    if (report == reports.end() || std::ranges::count(led->in_sync, node) == 0)
      return fail(Errc::busy, "its replica on " + name + " is not in sync; see esctl cluster status");
  }
  return {};
}

// Internal topics stay, because each Raft group has its own canary partition.
Result<std::vector<PartitionId>> choose_partitions(const Catalog& catalog, const SplitRaftGroup& request) {
  const std::set<std::string_view> named(request.topics.begin(), request.topics.end());
  std::set<std::string_view> unused = named;
  std::vector<PartitionId> chosen;
  std::uint32_t owed = 0;  // to the child, in 1/parts of a partition
  for (const auto& [name, topic] : catalog.topics()) {
    if (is_internal_topic(name) || (!named.empty() && !named.contains(name))) continue;
    for (const PartitionAssignment& assignment : topic.partitions) {
      if (assignment.group != request.parent) continue;
      unused.erase(name);
      owed += request.parts / 2;
      if (owed >= request.parts || !named.empty()) chosen.push_back(assignment.id);
      owed %= request.parts;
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
  if (Status status = check_replicas(catalog, options, reports, request.parent); !status)
    return std::unexpected(std::move(status.error()));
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
