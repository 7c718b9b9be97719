// Decides which nodes have a replica of each Raft group. At present, every node has a replica of all of them.
#pragma once

#include <span>
#include <vector>

#include "esc/catalog/catalog.h"
#include "esc/catalog/node_options.h"

namespace esc::catalog {

// Returns the node list of the catalog, or that of the configuration file if the catalog has none. A single
// node that the file does not list has no addresses in the result.
[[nodiscard]] NodeList nodes_of(const Catalog& catalog, const NodeOptions& options);

// Returns the cluster's number of Raft groups. This node may not have opened its replicas of all of them yet.
[[nodiscard]] RaftGroupCount group_count(const Catalog& catalog, const NodeOptions& options);

// Returns the nodes that have a replica of the Raft group, with the most preferred leader first. By default,
// the preferred leaders are assigned to the Raft groups round-robin.
[[nodiscard]] std::vector<NodeId> replicas_of(const Catalog& catalog, std::span<const NodeRecord> nodes,
                                              RaftGroupId group);

}  // namespace esc::catalog
