// The nodes of the cluster and their addresses. The configuration file defines the list until `esctl node`
// first changes it. After that, the list comes from the log of Raft group 0.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "esc/base/ids.h"

namespace esc {

inline constexpr std::size_t kClusterNodesMax = 64;

struct NodeRecord {
  NodeId node{};
  std::string host{};  // address for clients
  std::uint16_t port = 0;
  std::string peer_host{};  // numeric IP address for other nodes
  std::uint16_t peer_port = 0;
  std::string rack{};
  bool leaving = false;  // being decommissioned; the record is deleted once the node has left all Raft groups
  [[nodiscard]] bool has_addresses_of(const NodeRecord& other) const {
    return host == other.host && port == other.port && peer_host == other.peer_host &&
           peer_port == other.peer_port;
  }
  bool operator==(const NodeRecord&) const = default;
  static void describe(auto& fields, auto& self) {
    fields(self.node, self.host, self.port, self.peer_host, self.peer_port, self.rack, self.leaving);
  }
};

struct NodeList {
  std::vector<NodeRecord> nodes;  // ascending by id
  std::vector<NodeId> removed;    // sorted ids of former nodes
  bool operator==(const NodeList&) const = default;
  // Lists the serialized fields (docs/formats/catalog.md).
  static void describe(auto& fields, auto& self) { fields(self.nodes, self.removed); }

  [[nodiscard]] const NodeRecord* find(NodeId node) const {
    for (const NodeRecord& record : nodes) {
      if (record.node == node) return &record;
    }
    return nullptr;
  }
  // Returns true if the node is listed and is not being decommissioned. Also returns true if the list is
  // empty, because the cluster then still uses the configured nodes.
  [[nodiscard]] bool stays(NodeId node) const {
    const NodeRecord* const record = find(node);
    return nodes.empty() || (record != nullptr && !record->leaving);
  }
};

}  // namespace esc
