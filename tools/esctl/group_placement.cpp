#include "group_placement.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "esc/base/moment.h"

namespace esc::esctl {

std::vector<GroupPlacement> placements_of(const ClusterReport& report) {
  return client::placements_of(responses_of(report.nodes));
}

std::string placement_digest(const ClusterReport& report) {
  std::string digest;
  for (const GroupPlacement& each : placements_of(report))
    digest += fmt::format("{} {} {} {};", each.nodes, each.voters, each.former, each.copies);
  return digest;
}

std::string ids_text(std::span<const std::int32_t> nodes) {
  return fmt::format("{}", fmt::join(nodes, ","));
}

std::string progress_text(const GroupPlacement& placement) {
  std::vector<std::string> parts;
  if (placement.moving()) parts.push_back("moving from " + ids_text(placement.former));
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
  json.set("group", placement.group).set("nodes", json_array(placement.nodes));
  json.set("on_all_nodes", placement.on_all_nodes).set("leader", json_or_null(placement.leader));
  json.set("voters", json_array(placement.voters)).set("partitions", json_or_null(placement.partitions));
  json.set("bytes", json_or_null(placement.bytes)).set("moving", placement.moving());
  json.set("splitting_from", json_or_null(placement.split_from));
  json.set("reason", placement.reason.empty() ? Json() : Json(placement.reason));
  json.set("remaining_ms", json_or_null(placement.remaining_ms()));
  return json.set("former_nodes", json_array(placement.former)).set("copies", std::move(copies));
}

}  // namespace esc::esctl
