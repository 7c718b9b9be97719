// Detects unreachable ("gone") nodes, so that Metadata can omit them. Clients keep trying to connect to every
// listed broker, some of them for minutes.
//
// A node is gone after kGoneAfter without a link to it, and is back as soon as the link returns. This node
// marks others as gone only while it is linked to a majority. Otherwise it may be the isolated one, and it
// lists all nodes.
//
// A paused process (SIGSTOP) keeps its links and stays listed. Only the Raft leader notices the pause, and
// this class does not consult the leader.
//
// Threading: the controller's core. The caller supplies the time and the link
// state.
#pragma once

#include <functional>
#include <span>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::broker {

class NodeWatch {
 public:
  // How long the link to a node must be down before the node counts as gone. The value is twice the longest
  // reconnect backoff (0.5 s), so that two live nodes have time to reconnect.
  static constexpr Nanos kGoneAfter = kSecond;

  explicit NodeWatch(NodeId self) : self_(self) {}

  // Updates gone() and returns true if that list changed. `nodes` lists all nodes, including this one.
  // `linked` must return true if this node has a connection to the given node. Even a node that has never
  // been connected counts as gone only after kGoneAfter.
  bool look(Nanos now, std::span<const NodeId> nodes, const std::function<bool(NodeId)>& linked);
  [[nodiscard]] const std::vector<NodeId>& gone() const { return gone_; }

 private:
  struct Seen {
    NodeId node;
    Nanos at = 0;
  };
  Nanos& seen(NodeId node, Nanos now);

  NodeId self_;
  std::vector<Seen> seen_;
  std::vector<NodeId> gone_;  // in the order of `nodes` (ascending)
  std::vector<NodeId> next_;  // reused scratch space
};

}  // namespace esc::broker
