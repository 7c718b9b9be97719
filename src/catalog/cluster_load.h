// The planner's view of the cluster: the replicas and the load of each node, if all moves were complete.
//
// The functions do no I/O.
#pragma once

#include <algorithm>
#include <map>
#include <vector>

#include "esc/catalog/moves.h"

namespace esc::catalog {

struct NodeLoad {
  NodeId id{};
  NodeId rack{};                       // the first node of the rack; a node without a rack is alone
  const NodeReport* report = nullptr;  // null if the node is down
  bool stays = false;                  // the node is listed and is not being decommissioned
  double scale = 1;                    // the mean disk size divided by that of this node
  double load = 0;                     // the sum of GroupLoad::weight_on()
  std::int64_t free_bytes = 0;
  std::size_t replicas = 0;
  bool sends = false;  // the node leads a Raft group that is being copied
  bool receives = false;
  bool stalls = false;  // copies to the node have recently stalled

  [[nodiscard]] bool usable() const { return stays && report != nullptr; }
  // Returns null unless the node reports a replica of the Raft group.
  [[nodiscard]] const ReportedReplica* replica_of(RaftGroupId group) const;
};

using NodeSet = std::vector<NodeLoad*>;

struct GroupLoad {
  RaftGroupId id{};
  NodeSet nodes{};                       // the preferred leader first
  const Placement* placement = nullptr;  // may be null
  const LedGroup* led = nullptr;         // null without a leader
  NodeLoad* leader = nullptr;            // likewise
  std::uint32_t partitions = 0;          // without those of internal topics
  std::size_t wanted = 0;                // the number of replicas
  bool reserved = false;                 // see is_reserved()
  bool rests = false;                    // an operator has recently moved it
  bool keeps_leader = false;             // the planner may not choose another preferred leader
  std::int64_t bytes = 0;
  // The records that the partitions are expected to get, so that a cluster with little data is even too.
  double expected_bytes = 0;

  // A reserved Raft group weighs nothing once it has lost its partitions.
  [[nodiscard]] bool has_weight() const { return !reserved || partitions > 0; }
  [[nodiscard]] double weight(double scale = 1) const {
    return has_weight() ? expected_bytes + scale * static_cast<double>(bytes) : 0;
  }
  [[nodiscard]] double weight_on(const NodeLoad& node) const { return weight(node.scale); }
  [[nodiscard]] bool moving() const { return placement != nullptr && placement->moving(); }
  [[nodiscard]] bool is_on(const NodeLoad& node) const { return std::ranges::count(nodes, &node) > 0; }
  [[nodiscard]] bool has_voter(const NodeLoad& node) const;
  // Returns a node to which a move is copying the Raft group, or null.
  [[nodiscard]] NodeLoad* receiver() const;
  // Returns true if the node can store a replica and keep a reserve.
  [[nodiscard]] bool fits_on(const NodeLoad& node) const;
  // Returns the number of the Raft group's nodes in the rack of `node`, apart from `ignored`.
  [[nodiscard]] std::ptrdiff_t in_rack_of(const NodeLoad& node, const NodeLoad* ignored = nullptr) const;
};

// Passes the replica or the leadership of a Raft group from one node to another.
struct Transfer {
  GroupLoad* group = nullptr;
  NodeLoad* from = nullptr;
  NodeLoad* to = nullptr;

  // Returns true if a move of the replica is possible and does not worsen the racks.
  [[nodiscard]] bool can_move() const;
  // Returns how much a move of the replica lowers the sum of the squares of the loads.
  [[nodiscard]] double load_gain() const;
};

class ClusterLoad {
 public:
  // The arguments must outlive the object.
  ClusterLoad(const Catalog& catalog, const NodeOptions& options, const ClusterReports& reports);
  ClusterLoad(const ClusterLoad&) = delete;
  ClusterLoad& operator=(const ClusterLoad&) = delete;

  [[nodiscard]] std::map<NodeId, NodeLoad>& nodes() { return nodes_; }
  [[nodiscard]] std::vector<GroupLoad>& groups() { return groups_; }
  [[nodiscard]] const NodeSet& usable() const { return usable_; }
  // Returns the mean of the usable nodes.
  [[nodiscard]] double mean_load() const;

  // Returns the best node to take the place of `replaced`, or for an additional replica if that is null.
  // Returns null if no node can.
  [[nodiscard]] NodeLoad* choose_target(const GroupLoad& group, const NodeLoad* replaced) const;

 private:
  void add_nodes(const Catalog& catalog, const NodeOptions& options, const ClusterReports& reports);
  void add_group(const Catalog& catalog, const NodeOptions& options, RaftGroupId id);
  void add_reports();
  void add_loads();

  std::map<NodeId, NodeLoad> nodes_;
  std::vector<GroupLoad> groups_;  // indexed by id
  NodeSet usable_;
};

}  // namespace esc::catalog
