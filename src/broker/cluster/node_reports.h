// The latest report of each other node, and the leaders that these reports name.
//
// Threading: the controller's core. The class does no I/O. Memory: one report per node.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "esc/broker/options.h"
#include "esc/broker/raft_group_table.h"
#include "esc/catalog/node_report.h"

namespace esc::broker {

class NodeReports {
 public:
  // A report expires after this time, because a paused process keeps its links.
  static constexpr Nanos kLifetime = 3 * kSecond;

  struct Received {
    catalog::NodeReport report;
    Nanos at = 0;
  };

  explicit NodeReports(BugInjection<InjectedBug> injected_bug = {}) : injected_bug_(injected_bug) {}

  // Stores the report. Returns false if it changes neither size() nor leaders().
  bool take(NodeId from, catalog::NodeReport report, Nanos now);
  // Drops the reports that are too old or whose sender is not `linked`. Returns true if it drops any.
  bool expire(Nanos now, const std::function<bool(NodeId)>& linked);

  [[nodiscard]] std::size_t size() const { return received_.size(); }
  [[nodiscard]] const std::map<NodeId, Received>& all() const { return received_; }
  // Returns null if there is no report.
  [[nodiscard]] const catalog::NodeReport* of(NodeId node) const;
  // Returns the leader of each of the first `groups` Raft groups. If several nodes report that they lead a
  // Raft group, the highest term wins.
  [[nodiscard]] std::vector<KnownLeader> leaders(std::uint32_t groups, NodeId self) const;

  // Returns the median of the wall clocks as an offset from the monotonic clock, like `own`. Returns nullopt
  // unless a majority of the cluster's `nodes` is known.
  [[nodiscard]] std::optional<WallMs> median_clock(WallMs own, std::size_t nodes) const;

 private:
  std::map<NodeId, Received> received_;
  BugInjection<InjectedBug> injected_bug_;
};

}  // namespace esc::broker
