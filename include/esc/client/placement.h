// Finds the nodes of each Raft group, and the progress of its move, in the NodeStatus responses of all nodes.
// `esctl`, the REST API and the console show the result. This code does no I/O.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "esc/client/health.h"

namespace esc::client {

using NodeIds = std::vector<std::int32_t>;

struct GroupPlacement {
  std::size_t group = 0;
  std::size_t cluster_nodes = 0;
  NodeIds nodes{};  // all nodes of the cluster if `on_all_nodes`
  bool on_all_nodes = true;
  NodeIds former{};              // empty unless the Raft group is moving
  std::int32_t split_from = -1;  // the parent, until the split has finished
  std::int32_t leader = -1;
  NodeIds voters{};
  std::int64_t partitions = -1;
  std::int64_t bytes = -1;  // of the leader's replica
  // The bytes on each placed node that is not a voter yet, and -1 for each placed node that does not respond.
  std::map<std::int32_t, std::int64_t> copies{};
  std::string reason{};       // of the move
  std::int64_t move_ms = -1;  // the time since the move began

  [[nodiscard]] bool moving() const { return !former.empty(); }
  // Returns the fraction of the copies that is complete.
  [[nodiscard]] double copied() const;
  // Estimates from the average rate so far. Returns -1 until the copies have begun.
  [[nodiscard]] std::int64_t remaining_ms() const;
};

// The result is indexed by Raft group. It includes a child that its split has yet to create.
[[nodiscard]] std::vector<GroupPlacement> placements_of(std::span<const NodeReport> nodes);

}  // namespace esc::client
