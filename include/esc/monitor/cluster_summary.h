// The state of the cluster in one sentence, for the console. What is wrong with nodes that answer is judged
// in esc/client/health.h. Pure.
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
  std::int32_t leader = -1;  // -1: nobody
  std::vector<std::int32_t> voters;
};

enum class Severity : std::uint8_t { ok, warn, bad };
[[nodiscard]] std::string_view word_of(Severity level);  // "warn"

struct ClusterSummary {
  Severity level = Severity::ok;
  std::string sentence;
};

// What is so now, what goes on, and what the next loss would do. `health` is of the same nodes.
[[nodiscard]] ClusterSummary summarize_cluster(const std::vector<NodeStatus>& nodes,
                                               const std::vector<RaftGroupStatus>& groups,
                                               const client::Health& health = {});

}  // namespace esc::monitor
