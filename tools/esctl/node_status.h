// Collects the NodeStatus responses of all nodes into one report. "Group" means Raft group in this file.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster_client.h"
#include "esc/client/health.h"
#include "esc/client/missing_nodes.h"
#include "esc/wire/api/node_status.h"

namespace esc::esctl {

using PeerReport = wire::NodeStatusResponse::Peer;
using GroupReport = wire::NodeStatusResponse::Group;

struct NodeReport {
  std::int32_t id = -1;
  std::string address;
  std::string failure;              // why the node did not respond, or empty
  wire::Array<GroupReport> groups;  // indexed by Raft group id; points into `told`
  std::shared_ptr<const Reply<wire::NodeStatusResponse>> told;  // the full response, or null
  std::int64_t heard_ms = 0;                                    // local time of the response

  [[nodiscard]] bool answered() const { return failure.empty(); }
  // Returns the default values if the node did not respond.
  [[nodiscard]] const wire::NodeStatusResponse& status() const {
    static const wire::NodeStatusResponse kNoResponse;
    return told == nullptr ? kNoResponse : told->message;
  }
};

struct ClusterReport {
  std::string cluster_id;
  std::int32_t controller = -1;
  // These counts exclude __esctl_canary. They are -1 if no responding node has topic metadata.
  std::int64_t topics = 0;
  std::int64_t partitions = 0;
  std::int64_t without_leader = 0;
  std::vector<NodeReport> nodes;         // sorted by id
  std::string reported_by;               // the address of the node that supplied the metadata
  std::int32_t unexpected_node_id = -1;  // the id of the bootstrap node if it is not a member, otherwise -1

  // Returns the number of active Raft groups.
  [[nodiscard]] std::size_t groups() const;
  // Returns the target number of Raft groups, including those that some nodes have not opened yet.
  [[nodiscard]] std::size_t groups_wanted() const;
  // Returns the instructions for activating the remaining Raft groups, or an empty string if all are active.
  [[nodiscard]] std::string groups_to_do() const;
  [[nodiscard]] std::int64_t groups_led(std::int32_t node) const;
  // Returns the controller's response, or null if there is no controller.
  [[nodiscard]] const wire::NodeStatusResponse* controller_status() const;
  // Returns the leader in the highest known term, or null if there is none.
  [[nodiscard]] const NodeReport* leader_of(std::size_t group) const;
  // Returns the node with the longest Raft log, or null if no node has entries.
  [[nodiscard]] const NodeReport* newest_of(std::size_t group) const;
};

// Queries one node. If it does not respond, the report contains the cause.
[[nodiscard]] NodeReport report_node(std::int32_t id, const std::string& address, Deadline deadline,
                                     ClusterAccess access = {});
// Gets the node list from any node, and then queries all nodes. Fails only if none responds. If the first
// node has been removed, its list is stale, so the list of the leader of Raft group 0 is used.
[[nodiscard]] Result<ClusterReport> report_cluster(const Bootstrap& bootstrap, Deadline deadline);

// Sends a request for optional sections to those nodes that have responded before, in parallel.
[[nodiscard]] std::vector<NodeReport> query_nodes(const ClusterReport& cluster,
                                                  const wire::NodeStatusRequest& request, Deadline deadline);
// The result points into `nodes`.
[[nodiscard]] std::vector<client::NodeReport> responses_of(const std::vector<NodeReport>& nodes);
// Returns one line for each node.
[[nodiscard]] std::string missing_nodes_text(const client::MissingNodes& missing);

[[nodiscard]] client::Health evaluate(const ClusterReport& report);

// Returns true if all nodes respond, all Raft groups have leaders, and no follower lags by more than a few
// entries.
[[nodiscard]] bool caught_up(const ClusterReport& report);

}  // namespace esc::esctl
