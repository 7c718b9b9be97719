// Evaluates the health of a cluster from the NodeStatus responses of its nodes. `esctl` and the console both
// collect the responses and use this evaluation. This code does no I/O.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "esc/wire/api/node_status.h"

namespace esc::client {

struct NodeReport {
  std::int32_t id = 0;
  const wire::NodeStatusResponse* status = nullptr;  // null if the node did not respond
  std::string failure{};                             // why the node did not respond; may be empty
  std::int64_t heard_ms = 0;                         // local wall-clock time of the response
};

// Returns the number of Raft groups, without those at the end that no node has started.
[[nodiscard]] std::size_t started_groups(std::span<const NodeReport> nodes);
// Returns the response of the Raft group's leader in the highest term, or null if it has none.
[[nodiscard]] const wire::NodeStatusResponse* leader_status(std::span<const NodeReport> nodes,
                                                            std::size_t group);

struct Health {
  // Each string describes one finding, as a sentence without a final period.
  std::vector<std::string> unhealthy;  // a Raft group has no leader
  std::vector<std::string> degraded;   // failures that do not prevent any Raft group from committing
  std::vector<std::string> notes;      // information for the operator that is not a failure
  // Any one of these nodes can be stopped now, and every Raft group keeps its quorum.
  std::vector<std::int32_t> may_stop;
};

// A finding about a Raft group without a leader ends with this text if the Raft group is expected to recover
// by itself.
inline constexpr std::string_view kElecting = "an election is in progress";

[[nodiscard]] Health evaluate_health(std::span<const NodeReport> nodes);

// Describes health.may_stop for a cluster of size `nodes`, for example "any one node may be stopped".
[[nodiscard]] std::string stops_text(const Health& health, std::size_t nodes);

// Converts the first letter to upper case.
[[nodiscard]] std::string capitalized(std::string text);
// Formats a noun with a list of numbers, such as "node 1" or "nodes 1, 2 and 3".
[[nodiscard]] std::string counted(std::string_view what, std::span<const std::int32_t> numbers);

}  // namespace esc::client
