#include "esc/monitor/placement_json.h"

namespace esc::monitor {
namespace {

Json text_or_null(std::string_view text) {
  return text.empty() ? Json(nullptr) : Json(text);
}

Json move_json(const client::GroupPlacement& placement) {
  const bool is_known = placement.moving() && placement.leader >= 0;
  return {{"raft_group", placement.group},
          {"former_nodes", placement.former},
          {"nodes", placement.nodes},
          {"splitting_from", json::or_null(placement.split_from)},
          {"reason", placement.moving() ? placement.reason : "split"},
          {"bytes", json::or_null(placement.bytes)},
          {"copied_percent", json::or_null(is_known ? static_cast<int>(100 * placement.copied()) : -1)},
          {"remaining_ms", json::or_null(placement.remaining_ms())}};
}

}  // namespace

Json balance_json(const wire::NodeStatusResponse* controller,
                  std::span<const client::GroupPlacement> placements) {
  const wire::NodeStatusResponse unknown;
  const wire::NodeStatusResponse& status = controller == nullptr ? unknown : *controller;
  Json json = {
      {"replication_factor", json::or_null(status.replication_factor == 0 ? -1 : status.replication_factor)},
      {"state", text_or_null(status.balance_state)},
      {"activity", text_or_null(status.balance_activity)}};
  json["obstacles"] = json["moves"] = Json::array();
  for (const wire::String obstacle : status.balance_obstacles) json["obstacles"].push_back(obstacle);
  for (const client::GroupPlacement& placement : placements) {
    if (placement.moving() || placement.split_from >= 0) json["moves"].push_back(move_json(placement));
  }
  return json;
}

}  // namespace esc::monitor
