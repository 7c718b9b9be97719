// Formats the nodes of a Raft group and the progress of its move.
#pragma once

#include <string>
#include <vector>

#include "esc/client/placement.h"
#include "json.h"
#include "node_status.h"

namespace esc::esctl {

using client::GroupPlacement;
using client::NodeIds;

[[nodiscard]] std::vector<GroupPlacement> placements_of(const ClusterReport& report);
// Returns a text that changes whenever a move or a split advances.
[[nodiscard]] std::string placement_digest(const ClusterReport& report);
[[nodiscard]] std::string ids_text(std::span<const std::int32_t> nodes);
[[nodiscard]] std::string progress_text(const GroupPlacement& placement);
[[nodiscard]] Json placement_json(const GroupPlacement& placement);

}  // namespace esc::esctl
