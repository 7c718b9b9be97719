// Decides which Raft group to move or split next (docs/decisions/0070-planner.md). The controller submits
// each step as an admin request, and asks again when the catalog has it.
//
// The class does no I/O and has no clock.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "esc/catalog/moves.h"

namespace esc::catalog {

struct PlannerInput {
  const Catalog& catalog;
  const NodeOptions& options;  // with dynamic settings
  const ClusterReports& reports;
  Nanos now = 0;    // monotonic
  WallMs time = 0;  // the clock of Placement::moved_at
};

// All texts are for operators.
struct Plan {
  std::optional<CatalogRequest::Asked> step{};
  std::string activity{};  // the step, or what the cluster waits for; empty if it has nothing to do
  std::set<std::string> obstacles{};  // problems that need an operator, each with its fix
};

class Planner {
 public:
  [[nodiscard]] Plan plan(const PlannerInput& input);

 private:
  class Pass;

  // A condition on which the planner acts only after NodeOptions::balance_delay, and a number that tells its
  // instances apart.
  enum class Condition : std::uint8_t {
    node_down,
    copies_stalled,
    replica_lags,
    group_large,
    group_uneven,
    core_busy
  };
  using Watched = std::map<std::pair<Condition, std::uint64_t>, Nanos>;

  Watched since_;                       // the conditions that the last pass saw, and when each began
  std::map<NodeId, Nanos> stalled_at_;  // when the copies to each node were found stalled
  std::optional<Nanos> split_seen_at_;  // reported sizes are outdated for a moment after a split
};

// Returns the reason why the replicas of the node cannot move to other nodes, or an empty string if they can.
[[nodiscard]] std::string drain_problem(const Catalog& catalog, const NodeOptions& options,
                                        const ClusterReports& reports, NodeId node);

}  // namespace esc::catalog
