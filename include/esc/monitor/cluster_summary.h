// Summarizes the cluster's availability in one line for the console. esc/client/health.h evaluates the
// problems of nodes that are reachable.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "esc/client/health.h"

namespace esc::monitor {

struct NodeStatus {
  std::int32_t id = 0;
  bool answers = false;
};

struct RaftGroupStatus {
  std::int32_t leader = -1;  // the node id; -1 if there is no leader
  std::vector<std::int32_t> voters;
};

enum class Severity : std::uint8_t { ok, warn, bad };
[[nodiscard]] std::string_view word_of(Severity level);  // returns "ok", "warn" or "bad"

struct ClusterSummary {
  Severity level = Severity::ok;
  std::string sentence;
};

// Describes which nodes are down, whether writes continue, and how many more failures the cluster tolerates.
// `health` must describe the same nodes.
[[nodiscard]] ClusterSummary summarize_cluster(const std::vector<NodeStatus>& nodes,
                                               const std::vector<RaftGroupStatus>& groups,
                                               const client::Health& health = {});

}  // namespace esc::monitor
