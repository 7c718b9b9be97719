// The nodes of a Raft group and the progress of its move, from the responses of all nodes.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "json.h"
#include "node_status.h"

namespace esc::esctl {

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

  // Returns the fraction of the copies that is complete.
  [[nodiscard]] double copied() const;
  // Estimates from the average rate so far. Returns -1 until the copies have begun.
  [[nodiscard]] std::int64_t remaining_ms() const;
};

// Also counts a child that its split has yet to create.
[[nodiscard]] std::size_t placed_groups(const ClusterReport& report);
[[nodiscard]] GroupPlacement placement_of(const ClusterReport& report, std::size_t group);
// Returns a text that changes whenever a move or a split advances.
[[nodiscard]] std::string placement_digest(const ClusterReport& report);
[[nodiscard]] std::string ids_text(const NodeIds& nodes);
[[nodiscard]] std::string progress_text(const GroupPlacement& placement);
[[nodiscard]] Json placement_json(const GroupPlacement& placement);

}  // namespace esc::esctl
