// Propagates changes of node addresses and racks. Each node's configuration file defines its own. The node
// reports them to the leader of Raft group 0, which updates the replicated node list. Other nodes and clients
// learn them from that list.
//
//   configuration file -> kServiceHome -> settle() on the leader -> NodeAdmin proposes the node list
//
// The leader rejects an address that another node uses, and keeps the previous one. It evaluates all reports
// together, so two nodes can swap addresses.
//
// Threading: the core of Raft group 0. Memory: one record per node.
#pragma once

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/node_record.h"

namespace esc::controller {

// Returns true if the address has a port and a host that is not a wildcard. Does not test reachability.
[[nodiscard]] bool usable_address(const std::string& host, std::uint16_t port);

class NodeAddresses {
 public:
  // `own` holds this node's addresses from the configuration file. It is ignored if it has no peer port.
  explicit NodeAddresses(NodeRecord own) : own_(std::move(own)) {}

  void on_report(NodeId from, ByteView payload);
  struct Rejected {
    NodeId node;
    std::string why;
  };
  // Writes the reported addresses and racks into `nodes` and returns the rejected changes. The callback
  // `here` must return true if the given node is running and connected. Only the reports of such nodes are
  // applied.
  [[nodiscard]] std::vector<Rejected> settle(NodeList& nodes, const std::function<bool(NodeId)>& here) const;

 private:
  [[nodiscard]] const NodeRecord* find(NodeId node) const;

  NodeRecord own_;
  std::vector<NodeRecord> reported_;  // the latest reports of the other nodes
};

}  // namespace esc::controller
