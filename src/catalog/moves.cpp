#include "esc/catalog/moves.h"

#include <algorithm>
#include <utility>

#include "esc/catalog/placement.h"
#include "esc/catalog/replication_factor.h"
#include "esc/settings/resolve.h"

namespace esc::catalog {
namespace {

bool has_node(const std::vector<NodeId>& nodes, NodeId node) {
  return std::ranges::find(nodes, node) != nodes.end();
}

std::string min_insync_problem(const Catalog& catalog, const NodeOptions& options, const MoveReplicas& move) {
  const RaftGroupId holder = catalog.is_new_child(move.group) ? catalog.split()->parent : move.group;
  for (const auto& [name, topic] : catalog.topics()) {
    if (std::ranges::find(topic.partitions, holder, &PartitionAssignment::group) == topic.partitions.end())
      continue;
    const auto needed = resolve(options.topic_defaults, topic.overrides).min_insync_replicas;
    if (std::cmp_greater(needed, move.nodes.size())) {
      return "topic " + name + " has min.insync.replicas = " + std::to_string(needed) +
             "; list at least that many nodes, or lower the setting";
    }
  }
  return {};
}

// The planner would undo any other number of replicas.
std::string count_problem(const Catalog& catalog, const NodeOptions& options, const MoveReplicas& move) {
  const std::size_t wanted = wanted_replicas(catalog, options, move.group);
  if (wanted == 0 || wanted == (move.nodes.empty() ? staying_count(catalog, options) : move.nodes.size()))
    return {};
  return "the replication factor gives this Raft group " + std::to_string(wanted) +
         " replicas; list that many nodes, or run esctl balance --replicas";
}

bool has_replica_outside(const ClusterReports& reports, const LedGroup& led) {
  const auto is_outside = [&led](const ReportedReplica& replica) {
    return replica.group == led.group &&
           std::ranges::count(led.members, replica.incarnation, &ReportedMember::incarnation) == 0;
  };
  return std::ranges::any_of(
      reports, [&](const auto& entry) { return std::ranges::any_of(entry.second.replicas, is_outside); });
}

}  // namespace

const LedGroup* newest_report(const ClusterReports& reports, RaftGroupId group) {
  const LedGroup* newest = nullptr;
  for (const auto& [node, report] : reports) {
    for (const LedGroup& led : report.led) {
      if (led.group == group && (newest == nullptr || led.term > newest->term)) newest = &led;
    }
  }
  return newest;
}

std::string move_problem(const Catalog& catalog, const NodeOptions& options, const MoveReplicas& move) {
  const NodeList listed = nodes_of(catalog, options);
  if ((move.nodes.empty() ? listed.nodes.size() : move.nodes.size()) > kReplicasMax)
    return "a Raft group can have at most seven replicas; list three to seven nodes";
  const bool is_manual = move.reason == MoveReason::manual;
  if (std::string problem = is_manual ? count_problem(catalog, options, move) : "";
      !problem.empty() || move.nodes.empty())
    return problem;
  for (const NodeId node : move.nodes) {
    const std::string name = "node " + std::to_string(node.value());
    if (listed.find(node) == nullptr) return "there is no " + name + "; see esctl node list";
    if (!listed.stays(node) || (is_manual && catalog.is_draining(node)))
      return name + " is being decommissioned; choose another node";
    if (std::ranges::count(move.nodes, node) > 1) return name + " is listed more than once";
  }
  if (move.nodes.size() < kReplicasMin)
    return "a Raft group needs three replicas to tolerate a failure; list at least three nodes";
  return is_manual ? min_insync_problem(catalog, options, move) : "";
}

std::optional<command::BeginMove> begin_move(const Catalog& catalog, const NodeOptions& options,
                                             const MoveReplicas& move, WallMs now) {
  const Placement* const known = catalog.placement(move.group);
  const std::vector<NodeId> replicas = replicas_of(catalog, nodes_of(catalog, options).nodes, move.group);
  const bool same_nodes = known == nullptr ? move.nodes.empty() : move.nodes == known->nodes;
  if (same_nodes && catalog.leader_preference(move.group) == nullptr) return std::nullopt;
  return command::BeginMove{
      move.group, move.nodes,  known != nullptr && known->moving() ? known->former : replicas,
      replicas,   move.reason, now};
}

std::optional<command::BeginMove> pin_before_addition(const Catalog& catalog, const NodeOptions& options,
                                                      std::span<const RaftGroupId> started, WallMs now) {
  const std::size_t factor = replication_factor(catalog);
  const auto group =
      std::ranges::find_if(started, [&](RaftGroupId id) { return is_on_all_nodes(catalog, id); });
  if (factor == 0 || group == started.end()) return std::nullopt;
  std::vector<NodeId> nodes = replicas_of(catalog, listed_nodes(catalog, options), *group);
  std::erase_if(nodes, [&](NodeId node) { return !catalog.nodes().stays(node); });
  if (nodes.size() < factor || nodes.size() > kReplicasMax) return std::nullopt;
  return begin_move(catalog, options, {*group, std::move(nodes), MoveReason::factor}, now);
}

// A deposed leader may have ended the move, a redirected move may never have ended, and a forced
// reconfiguration begins another history. The settled members are therefore renewed while a node has a
// replica that is not a member.
std::optional<command::SettleMembers> settle_members(const Catalog& catalog, const NodeOptions& options,
                                                     const ClusterReports& reports) {
  for (const auto& [group, placement] : catalog.placements()) {
    const LedGroup* const led = newest_report(reports, group);
    if (led == nullptr || led->catalog_index < placement.since || led->term < placement.settled.term ||
        !std::ranges::all_of(led->members, &ReportedMember::voter))
      continue;
    SettledMembers settled{.term = led->term, .index = led->configuration_index};
    for (const ReportedMember& member : led->members) settled.incarnations.push_back(member.incarnation);
    const bool ends_move =
        placement.moving() &&
        std::ranges::equal(led->members, placed_nodes(placement, listed_nodes(catalog, options)), {},
                           &ReportedMember::node);
    const bool newer =
        std::pair(settled.term, settled.index) > std::pair(placement.settled.term, placement.settled.index);
    if (ends_move || (newer && has_replica_outside(reports, *led)))
      return command::SettleMembers{group, placement.since, std::move(settled), ends_move};
  }
  return std::nullopt;
}

std::string addition_problem(const Catalog& catalog, const NodeOptions& options) {
  const std::size_t nodes = listed_nodes(catalog, options).size();
  const std::string limit =
      "the cluster already has " + std::to_string(nodes) + " nodes, which is the maximum";
  if (nodes >= kClusterNodesMax) return limit;
  if (nodes < kReplicasMax) return {};
  for (RaftGroupId id(0); id.value() < group_count(catalog, options).groups; ++id) {
    if (!is_on_all_nodes(catalog, id)) continue;
    return limit + " while Raft group " + std::to_string(id.value()) + " is on all nodes; " +
           (replication_factor(catalog) == 0
                ? "first set a replication factor with esctl balance --replicas 3"
                : "first run esctl balance --wait");
  }
  return {};
}

std::string removal_problem(const Catalog& catalog, NodeId node) {
  for (const auto& [group, placement] : catalog.placements()) {
    const std::string name = "Raft group " + std::to_string(group.value());
    if (has_node(placement.nodes, node))
      return name +
             " is placed on this node; first move it with esctl cluster move, or set a replication factor "
             "with esctl balance --replicas 3";
    if (has_node(placement.holders, node))
      return name + " is being moved; wait until esctl cluster placement shows that the move has ended";
  }
  return {};
}

bool leader_omits(const ClusterReports& reports, RaftGroupId group, NodeId node, Index since) {
  const LedGroup* const led = newest_report(reports, group);
  return led != nullptr && led->catalog_index >= since &&
         std::ranges::find(led->members, node, &ReportedMember::node) == led->members.end();
}

}  // namespace esc::catalog
