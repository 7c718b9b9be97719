// Renders the planner's state and the moves of Raft groups for the HTTP API (docs/reference/openapi.yaml).
#pragma once

#include <span>

#include "esc/client/placement.h"
#include "esc/monitor/names.h"

namespace esc::monitor {

// `controller` is null if the cluster has none.
[[nodiscard]] Json balance_json(const wire::NodeStatusResponse* controller,
                                std::span<const client::GroupPlacement> placements);

}  // namespace esc::monitor
