// Tracks how far the other nodes have applied the catalog (the cluster metadata). The leader acknowledges a
// change only when all reachable nodes have applied it, because the client may contact any of them next.
//
// Threading: the core of Raft group 0, on its leader. The class does no I/O.
#pragma once

#include <algorithm>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::controller {

class CatalogProgress {
 public:
  // How long the leader waits for a node to apply a change. After a timeout, the leader does not wait for
  // that node again until the node has sent another progress report.
  static constexpr Nanos kTimeout = 200 * kMillisecond;

  // Stores a node's report that it has applied the catalog up to the Raft index `known`.
  void hear(NodeId node, Index known) {
    Node& speaker = find(node);
    speaker.known = known;
    speaker.silent = false;
  }
  // Returns true if the node has applied `change` or has timed out. The wait began at `since`.
  [[nodiscard]] bool has(NodeId node, Index change, Nanos since, Nanos now) {
    Node& asked = find(node);
    if (asked.known >= change || asked.silent) return true;
    asked.silent = now - since >= kTimeout;
    return asked.silent;
  }
  // Returns true only if the node has reported that it applied `change`.
  [[nodiscard]] bool knows(NodeId node, Index change) const {
    const auto asked = std::ranges::find(nodes_, node, &Node::id);
    return asked != nodes_.end() && asked->known >= change;
  }

 private:
  struct Node {
    NodeId id;
    Index known;
    bool silent = false;
  };
  Node& find(NodeId id) {
    const auto found = std::ranges::find(nodes_, id, &Node::id);
    return found != nodes_.end() ? *found : nodes_.emplace_back(Node{.id = id, .known = Index(0)});
  }

  std::vector<Node> nodes_;
};

}  // namespace esc::controller
