#include "node_reports.h"

#include <algorithm>
#include <utility>

namespace esc::broker {

bool NodeReports::take(NodeId from, catalog::NodeReport report, Nanos now) {
  const catalog::NodeReport* const previous = of(from);
  const bool changes = previous == nullptr || previous->led != report.led;
  received_[from] = {std::move(report), now};
  return changes;
}

bool NodeReports::expire(Nanos now, const std::function<bool(NodeId)>& linked) {
  const auto expired = [&](const auto& entry) {
    return now - entry.second.at >= kLifetime || !linked(entry.first);
  };
  return std::erase_if(received_, expired) > 0;
}

const catalog::NodeReport* NodeReports::of(NodeId node) const {
  const auto found = received_.find(node);
  return found == received_.end() ? nullptr : &found->second.report;
}

std::vector<KnownLeader> NodeReports::leaders(std::uint32_t groups, NodeId self) const {
  std::vector<KnownLeader> leaders(groups);
  for (const auto& [node, received] : received_) {
    for (const catalog::LedGroup& led : received.report.led) {
      if (led.group.value() >= groups) continue;  // the sender learned of an added Raft group first
      KnownLeader& known = leaders[led.group.value()];
      if (led.term <= known.term && injected_bug_ != InjectedBug::any_report_names_leader) continue;
      const auto own = std::ranges::find(led.members, self, &catalog::ReportedMember::node);
      known = {.leader = node,
               .term = led.term,
               .in_sync = led.in_sync,
               .omits_this_node = own == led.members.end()};
    }
  }
  return leaders;
}

// As in a Raft group, the own clock counts if it is near the median, because a report arrives with a delay.
std::optional<WallMs> NodeReports::median_clock(WallMs own, std::size_t nodes) const {
  constexpr WallMs kToleranceMs = 10'000;
  std::vector<WallMs> offsets{own};
  for (const auto& [node, received] : received_)
    offsets.push_back(std::max<WallMs>(received.report.wall_ms, 0) - received.at / kMillisecond);
  if (offsets.size() <= nodes / 2) return std::nullopt;
  std::ranges::sort(offsets);
  const WallMs median = std::clamp(own, offsets[(offsets.size() - 1) / 2], offsets[offsets.size() / 2]);
  return median >= own - kToleranceMs && median <= own + kToleranceMs ? own : median;
}

}  // namespace esc::broker
