#include "group_placement.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <iterator>

#include "esc/base/moment.h"

namespace esc::esctl {
namespace {

// The controller has the newest catalog.
const GroupReport* newest_placement(const ClusterReport& report, std::size_t group) {
  const NodeReport* const controller = report.leader_of(0);
  if (controller != nullptr && group < controller->groups.size()) return &controller->groups[group];
  const auto any = std::ranges::find_if(
      report.nodes, [group](const NodeReport& node) { return group < node.groups.size(); });
  return any == report.nodes.end() ? nullptr : &any->groups[group];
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

std::size_t placed_groups(const ClusterReport& report) {
  const GroupReport* const next = newest_placement(report, report.groups());
  return report.groups() + (next != nullptr && next->split_from >= 0 ? 1 : 0);
}

GroupPlacement placement_of(const ClusterReport& report, std::size_t group) {
  GroupPlacement placement{.group = group, .cluster_nodes = report.nodes.size()};
  if (const GroupReport* const known = newest_placement(report, group)) {
    placement.nodes = known->placed_nodes;
    placement.former = known->former_nodes;
    placement.split_from = known->split_from;
    placement.partitions = known->topic_partitions;
    placement.reason = known->move_reason;
    placement.move_ms = known->move_ms;
  }
  placement.on_all_nodes = placement.nodes.empty();
  if (placement.on_all_nodes)
    std::ranges::transform(report.nodes, std::back_inserter(placement.nodes), &NodeReport::id);
  const NodeReport* const leader = report.leader_of(group);
  if (leader == nullptr) return placement;
  const GroupReport& lead = leader->groups[group];
  placement.leader = leader->id;
  placement.voters = lead.voters.empty() ? NodeIds{leader->id} : lead.voters;
  placement.bytes = lead.stored_bytes;
  for (const NodeReport& node : report.nodes) {
    if (std::ranges::count(placement.nodes, node.id) == 0) continue;
    if (group >= node.groups.size())
      placement.copies[node.id] = -1;
    else if (std::ranges::count(placement.voters, node.id) == 0)
      placement.copies[node.id] = std::max<std::int64_t>(node.groups[group].stored_bytes, 0);
  }
  return placement;
}

std::string placement_digest(const ClusterReport& report) {
  std::string digest;
  for (std::size_t group = 0; group < placed_groups(report); ++group) {
    const GroupPlacement each = placement_of(report, group);
    digest += fmt::format("{} {} {} {};", each.nodes, each.voters, each.former, each.copies);
  }
  return digest;
}

std::string ids_text(const NodeIds& nodes) {
  return fmt::format("{}", fmt::join(nodes, ","));
}

std::string progress_text(const GroupPlacement& placement) {
  std::vector<std::string> parts;
  if (!placement.former.empty()) parts.push_back("moving from " + ids_text(placement.former));
  if (placement.split_from >= 0)
    parts.push_back(fmt::format("splitting from Raft group {}", placement.split_from));
  if (placement.leader < 0) parts.emplace_back("no leader");
  for (const auto& [node, bytes] : placement.copies) {
    parts.push_back(bytes < 0 ? fmt::format("node {} is unreachable", node)
                              : fmt::format("node {} has {}", node, size_text(bytes)));
  }
  if (const std::int64_t left = placement.remaining_ms(); left >= 1000)
    parts.push_back(duration_text(left) + " left");
  if (!placement.reason.empty()) parts.push_back("reason: " + placement.reason);
  return parts.empty() ? "placed" : fmt::format("{}", fmt::join(parts, "; "));
}

Json placement_json(const GroupPlacement& placement) {
  Json copies = Json::array();
  for (const auto& [node, bytes] : placement.copies)
    copies.push(Json::object().set("node", node).set("bytes", json_or_null(bytes)));
  Json json = Json::object();
  json.set("group", placement.group).set("nodes", json_numbers(placement.nodes));
  json.set("on_all_nodes", placement.on_all_nodes).set("leader", json_or_null(placement.leader));
  json.set("voters", json_numbers(placement.voters)).set("partitions", json_or_null(placement.partitions));
  json.set("bytes", json_or_null(placement.bytes)).set("moving", !placement.former.empty());
  json.set("splitting_from", json_or_null(placement.split_from));
  json.set("reason", placement.reason.empty() ? Json() : Json(placement.reason));
  json.set("remaining_ms", json_or_null(placement.remaining_ms()));
  return json.set("former_nodes", json_numbers(placement.former)).set("copies", std::move(copies));
}

}  // namespace esc::esctl
