// Decides which nodes have a replica of each Raft group. Without a Placement, every node has one.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "esc/catalog/catalog.h"
#include "esc/catalog/node_options.h"

namespace esc::catalog {

// Returns the nodes of the catalog, or those of the configuration file if the catalog has none. The result is
// empty for a single node that the file does not list.
[[nodiscard]] const std::vector<NodeRecord>& listed_nodes(const Catalog& catalog, const NodeOptions& options);
// Returns a copy of that list. It also includes an unlisted single node, without addresses.
[[nodiscard]] NodeList nodes_of(const Catalog& catalog, const NodeOptions& options);

// Returns the cluster's number of Raft groups. This node may not have opened its replicas of all of them yet.
[[nodiscard]] RaftGroupCount group_count(const Catalog& catalog, const NodeOptions& options);

// Returns the Raft groups that can receive new partitions. A Raft group that was added to a running cluster
// starts only after all nodes have opened their replicas of it. Such a Raft group is excluded until it has
// elected its first leader. A node forgets the leaders when it restarts, so a partition or a placement in the
// catalog also counts.
[[nodiscard]] std::vector<RaftGroupId> groups_in_use(const Catalog& catalog, const NodeOptions& options,
                                                     const std::function<bool(RaftGroupId)>& had_leader);

// Returns the nodes that have a replica of the Raft group, with the most preferred leader first. By default,
// the preferred leaders are assigned to the Raft groups round-robin. As in Kafka, the list has both the new
// and the former nodes during a move.
[[nodiscard]] std::vector<NodeId> replicas_of(const Catalog& catalog, std::span<const NodeRecord> nodes,
                                              RaftGroupId group);
// Returns the nodes that are to be the voters, sorted by id. They exclude those that are being
// decommissioned.
[[nodiscard]] std::vector<NodeId> placed_nodes(const Placement& placement, std::span<const NodeRecord> nodes);
[[nodiscard]] bool is_on_all_nodes(const Catalog& catalog, RaftGroupId group);
// Returns the number of replicas that the Raft group is to have in a cluster of `nodes` nodes.
[[nodiscard]] std::size_t placed_count(const Catalog& catalog, std::size_t nodes, RaftGroupId group);
// Returns true if the node is to have a replica of the Raft group.
[[nodiscard]] bool is_placed(const Catalog& catalog, RaftGroupId group, NodeId node);

}  // namespace esc::catalog
