// Explains why a node has supplied no optional section of NodeStatus.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "esc/client/health.h"

namespace esc::client {

// The reasons, by node id.
using MissingNodes = std::map<std::int32_t, std::string>;

// Returns an empty string if the node's response has the section.
[[nodiscard]] inline std::string why_missing(const NodeReport& node, std::int32_t section) {
  if (node.status == nullptr) return node.failure.empty() ? "it is unreachable" : node.failure;
  const wire::NodeStatusResponse& status = *node.status;
  const wire::ErrorCode code =
      status.error_code != wire::ErrorCode::none ? status.error_code : status.slow_error;
  if (code == wire::ErrorCode::throttling_quota_exceeded) return "it is busy with other queries; try again";
  if (code != wire::ErrorCode::none) return "it returned " + std::string(wire::to_string(code));
  if (status.node_id != node.id)
    return "node " + std::to_string(status.node_id) + " responded at its address";
  return (status.sections & section) != 0 ? "" : "it did not report them";
}

}  // namespace esc::client
