#include "esc/monitor/judgement.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace esc::monitor {

namespace {

// "Node 3 does", "Nodes 2 and 3 do".
std::string subject(const std::vector<std::int32_t>& nodes) {
  if (nodes.size() == 1) return fmt::format("Node {} does", nodes[0]);
  const std::vector<std::int32_t> first(nodes.begin(), nodes.end() - 1);
  return fmt::format("Nodes {} and {} do", fmt::join(first, ", "), nodes.back());
}

// How many more voters a group can lose and still write; below 0: it has stopped.
int spare_of(const GroupView& group, const std::vector<NodeView>& nodes) {
  const auto answers = [&nodes](std::int32_t id) {
    const auto found = std::ranges::find(nodes, id, &NodeView::id);
    return found != nodes.end() && found->answers;
  };
  const auto up = std::ranges::count_if(group.voters, answers);
  return static_cast<int>(up) - (static_cast<int>(group.voters.size()) / 2 + 1);
}

std::string future(int spare) {
  if (spare == 0) return "one more loss stops them";
  return spare == 1 ? "one more node may fail" : fmt::format("{} more nodes may fail", spare);
}

}  // namespace

std::string_view word_of(Level level) {
  return level == Level::bad ? "bad" : level == Level::warn ? "warn" : "ok";
}

Judgement judge(const std::vector<NodeView>& nodes, const std::vector<GroupView>& groups,
                const client::Health& health) {
  std::vector<std::int32_t> silent;
  for (const NodeView& node : nodes) {
    if (!node.answers) silent.push_back(node.id);
  }
  int spare = nodes.empty() ? -1 : static_cast<int>(nodes.size());
  for (const GroupView& group : groups) spare = std::min(spare, spare_of(group, nodes));
  const auto without_leader = std::ranges::count(groups, -1, &GroupView::leader);
  const std::string who = silent.empty() ? "" : subject(silent) + " not answer. ";
  if (groups.empty()) return {Level::bad, who + "No node of the cluster answers."};
  if (spare < 0) return {Level::bad, who + "Writes have stopped until a majority is back."};
  if (without_leader > 0) {
    const bool elects = health.unhealthy.empty() || health.unhealthy[0].ends_with(client::kElecting);
    return {Level::bad, elects ? who + "A leader is being elected; some writes wait for it."
                               : client::capitalized(health.unhealthy[0]) + ". Some writes have stopped."};
  }
  if (!silent.empty()) return {Level::warn, fmt::format("{}Writes go on; {}.", who, future(spare))};
  if (!health.degraded.empty()) {
    return {Level::warn, client::capitalized(health.degraded[0]) + ". Writes go on; " +
                             client::stops_text(health, nodes.size()) + "."};
  }
  if (nodes.size() == 1) return {Level::ok, "All well. There is one node, and none to take over from it."};
  return {Level::ok, fmt::format("All well. {} nodes answer; {}.", nodes.size(),
                                 spare == 0   ? "one loss stops writes"
                                 : spare == 1 ? "one may fail"
                                              : fmt::format("{} may fail", spare))};
}

}  // namespace esc::monitor
