#include "esc/monitor/cluster_summary.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace esc::monitor {

namespace {

// Returns text such as "Node 3 is" or "Nodes 2 and 3 are".
std::string subject(const std::vector<std::int32_t>& nodes) {
  if (nodes.size() == 1) return fmt::format("Node {} is", nodes[0]);
  const std::vector<std::int32_t> first(nodes.begin(), nodes.end() - 1);
  return fmt::format("Nodes {} and {} are", fmt::join(first, ", "), nodes.back());
}

// Returns how many more voters the Raft group can lose, or a negative number if it has lost its quorum.
int spare_of(const RaftGroupStatus& group, const std::vector<NodeStatus>& nodes) {
  const auto answers = [&nodes](std::int32_t id) {
    const auto found = std::ranges::find(nodes, id, &NodeStatus::id);
    return found != nodes.end() && found->answers;
  };
  const auto up = std::ranges::count_if(group.voters, answers);
  return static_cast<int>(up) - (static_cast<int>(group.voters.size()) / 2 + 1);
}

std::string future(int spare) {
  if (spare == 0) return "one more node failure would stop them";
  return spare == 1 ? "the cluster tolerates one more failure"
                    : fmt::format("the cluster tolerates {} more failures", spare);
}

}  // namespace

std::string_view word_of(Severity level) {
  return level == Severity::bad ? "bad" : level == Severity::warn ? "warn" : "ok";
}

ClusterSummary summarize_cluster(const std::vector<NodeStatus>& nodes,
                                 const std::vector<RaftGroupStatus>& groups, const client::Health& health) {
  std::vector<std::int32_t> silent;
  for (const NodeStatus& node : nodes) {
    if (!node.answers) silent.push_back(node.id);
  }
  int spare = nodes.empty() ? -1 : static_cast<int>(nodes.size());
  for (const RaftGroupStatus& group : groups) spare = std::min(spare, spare_of(group, nodes));
  const auto without_leader = std::ranges::count(groups, -1, &RaftGroupStatus::leader);
  const std::string who = silent.empty() ? "" : subject(silent) + " unreachable. ";
  if (groups.empty()) return {Severity::bad, who + "No node of the cluster is reachable."};
  if (spare < 0) return {Severity::bad, who + "Writes have stopped until a majority of the nodes is up."};
  if (without_leader > 0) {
    const bool elects = health.unhealthy.empty() || health.unhealthy[0].ends_with(client::kElecting);
    return {Severity::bad, elects ? who + "A leader election is in progress; some writes are delayed."
                                  : client::capitalized(health.unhealthy[0]) + ". Some writes have stopped."};
  }
  if (!silent.empty()) return {Severity::warn, fmt::format("{}Writes continue; {}.", who, future(spare))};
  if (!health.degraded.empty()) {
    return {Severity::warn, client::capitalized(health.degraded[0]) + ". Writes continue; " +
                                client::stops_text(health, nodes.size()) + "."};
  }
  if (nodes.size() == 1)
    return {Severity::ok, "Healthy. The cluster has a single node and tolerates no failure."};
  return {Severity::ok,
          fmt::format("Healthy. {0} of {0} nodes are up; the cluster tolerates {1}.", nodes.size(),
                      spare == 0   ? "no failure"
                      : spare == 1 ? "one failure"
                                   : fmt::format("{} failures", spare))};
}

}  // namespace esc::monitor
