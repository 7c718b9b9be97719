#include "esc/client/placement.h"

#include <algorithm>
#include <iterator>

namespace esc::client {
namespace {

using ReportedGroup = wire::NodeStatusResponse::Group;

const ReportedGroup* group_at(const wire::NodeStatusResponse* status, std::size_t group) {
  return status != nullptr && group < status->groups.size() ? &status->groups[group] : nullptr;
}

// The controller has the newest catalog.
const ReportedGroup* newest_placement(std::span<const NodeReport> nodes, std::size_t group) {
  const ReportedGroup* known = group_at(leader_status(nodes, 0), group);
  for (const NodeReport& node : nodes) {
    if (known == nullptr) known = group_at(node.status, group);
  }
  return known;
}

std::size_t placed_groups(std::span<const NodeReport> nodes) {
  const std::size_t started = started_groups(nodes);
  const ReportedGroup* const next = newest_placement(nodes, started);
  return started + (next != nullptr && next->split_from >= 0 ? 1 : 0);
}

GroupPlacement group_placement(std::span<const NodeReport> nodes, std::size_t group) {
  const ReportedGroup& known = *newest_placement(nodes, group);
  GroupPlacement placement{.group = group,
                           .cluster_nodes = nodes.size(),
                           .nodes = {known.placed_nodes.begin(), known.placed_nodes.end()},
                           .on_all_nodes = known.placed_nodes.empty(),
                           .former = {known.former_nodes.begin(), known.former_nodes.end()},
                           .split_from = known.split_from,
                           .partitions = known.topic_partitions,
                           .reason = std::string(known.move_reason),
                           .move_ms = known.move_ms};
  if (placement.on_all_nodes)
    std::ranges::transform(nodes, std::back_inserter(placement.nodes), &NodeReport::id);
  const ReportedGroup* const lead = group_at(leader_status(nodes, group), group);
  if (lead == nullptr) return placement;
  placement.leader = lead->leader_id;
  placement.voters =
      lead->voters.empty() ? NodeIds{lead->leader_id} : NodeIds(lead->voters.begin(), lead->voters.end());
  placement.bytes = lead->stored_bytes;
  for (const NodeReport& node : nodes) {
    if (std::ranges::count(placement.nodes, node.id) == 0) continue;
    if (const ReportedGroup* const copy = group_at(node.status, group); copy == nullptr)
      placement.copies[node.id] = -1;
    else if (std::ranges::count(placement.voters, node.id) == 0)
      placement.copies[node.id] = std::max<std::int64_t>(copy->stored_bytes, 0);
  }
  return placement;
}

}  // namespace

double GroupPlacement::copied() const {
  std::int64_t sum = 0;
  for (const auto& [node, copy] : copies)
    sum += std::clamp<std::int64_t>(copy, 0, std::max<std::int64_t>(bytes, 0));
  return copies.empty() ? 1
         : sum == 0     ? 0
                        : static_cast<double>(sum) / static_cast<double>(bytes * std::ssize(copies));
}

std::int64_t GroupPlacement::remaining_ms() const {
  const double done = copied();
  if (move_ms < 0 || leader < 0 || done == 0) return -1;
  return static_cast<std::int64_t>(std::min(static_cast<double>(move_ms) * (1 - done) / done, 1e15));
}

std::vector<GroupPlacement> placements_of(std::span<const NodeReport> nodes) {
  std::vector<GroupPlacement> placements(placed_groups(nodes));
  for (std::size_t group = 0; group < placements.size(); ++group)
    placements[group] = group_placement(nodes, group);
  return placements;
}

}  // namespace esc::client
