#include "node_addresses.h"

#include <algorithm>
#include <utility>

#include "esc/base/fields.h"

namespace esc::controller {
namespace {

constexpr std::size_t kHostBytesMax = 255;

// Returns true if this is the node's client address or peer address.
bool lives_at(const NodeRecord& node, const std::string& host, std::uint16_t port) {
  return (node.host == host && node.port == port) || (node.peer_host == host && node.peer_port == port);
}

void move(NodeRecord& record, const NodeRecord& home) {
  record.host = home.host;
  record.port = home.port;
  record.peer_host = home.peer_host;
  record.peer_port = home.peer_port;
}

// Returns the reason why the node cannot use its new addresses, or an empty string if it can.
std::string reject_address(const NodeRecord& moved, const std::vector<NodeRecord>& nodes,
                           const std::function<bool(NodeId)>& here) {
  if (!usable_address(moved.host, moved.port) || !usable_address(moved.peer_host, moved.peer_port))
    return "the node's configuration file has an address that cannot be connected to";
  for (const NodeRecord& other : nodes) {
    // Skip disconnected nodes, because their addresses may have changed too.
    if (other.node == moved.node || !here(other.node)) continue;
    const bool of_clients = lives_at(other, moved.host, moved.port);
    if (!of_clients && !lives_at(other, moved.peer_host, moved.peer_port)) continue;
    return "the node's configuration file has the address " +
           (of_clients ? moved.host + ":" + std::to_string(moved.port)
                       : moved.peer_host + ":" + std::to_string(moved.peer_port)) +
           ", which node " + std::to_string(other.node.value()) + " already uses";
  }
  return {};
}

}  // namespace

bool usable_address(const std::string& host, std::uint16_t port) {
  return !host.empty() && host.size() <= kHostBytesMax && port != 0 && host != "0.0.0.0" && host != "::";
}

const NodeRecord* NodeAddresses::find(NodeId node) const {
  if (node == own_.node) return own_.peer_port == 0 ? nullptr : &own_;
  const auto found = std::ranges::find(reported_, node, &NodeRecord::node);
  return found == reported_.end() ? nullptr : &*found;
}

void NodeAddresses::on_report(NodeId from, ByteView payload) {
  ByteReader reader(payload);
  NodeList said = read_fields<NodeList>(reader);
  if (!reader.at_end() || said.nodes.size() != 1 || said.nodes[0].node != from) return;
  std::erase_if(reported_, [from](const NodeRecord& each) { return each.node == from; });
  reported_.push_back(std::move(said.nodes[0]));
}

std::vector<NodeAddresses::Rejected> NodeAddresses::settle(NodeList& nodes,
                                                           const std::function<bool(NodeId)>& here) const {
  const std::vector<NodeRecord> before = nodes.nodes;
  for (NodeRecord& record : nodes.nodes) {
    const NodeRecord* const home = find(record.node);
    if (home == nullptr || !here(record.node)) continue;
    move(record, *home);
    if (!home->rack.empty()) record.rack = home->rack;  // otherwise, it may come from `esctl node add`
  }
  // Repeat until stable, because a rejected node keeps its old address, which can cause a new conflict.
  std::vector<Rejected> rejected;
  for (bool all_fit = false; !all_fit;) {
    all_fit = true;
    for (std::size_t i = 0; i < before.size(); ++i) {
      if (nodes.nodes[i].has_addresses_of(before[i])) continue;
      std::string why = reject_address(nodes.nodes[i], nodes.nodes, here);
      if (why.empty()) continue;
      rejected.push_back({before[i].node, std::move(why)});
      move(nodes.nodes[i], before[i]);
      all_fit = false;
    }
  }
  return rejected;
}

}  // namespace esc::controller
