// Up to where other nodes know the catalog. A change of topics is answered when all nodes that can be reached
// have it: clients ask any of them next.
//
// Pure. Threading: the core of group 0, at the node that leads it.
#pragma once

#include <algorithm>
#include <vector>

#include "esc/base/ids.h"
#include "esc/base/units.h"

namespace esc::broker {

class CatalogProgress {
 public:
  // A node that takes longer is not waited for again before it speaks.
  static constexpr Nanos kTimeout = 200 * kMillisecond;

  void hear(NodeId node, Index known) {
    Node& speaker = find(node);
    speaker.known = known;
    speaker.silent = false;
  }
  // Whether the node knows the change, which was carried out at `since`, or is not waited for.
  [[nodiscard]] bool has(NodeId node, Index change, Nanos since, Nanos now) {
    Node& asked = find(node);
    if (asked.known >= change || asked.silent) return true;
    asked.silent = now - since >= kTimeout;
    return asked.silent;
  }
  // The same, however long it takes.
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

}  // namespace esc::broker
