// Carries the messages of this core's peer::Rpc, so that any core can call any Raft group.
//
//   calling core -> core 0 -> node link -> core 0 of the other node -> handler on the replica's core
//   calling core -> core of the local replica -> link of that Raft group -> handler on the other node
//
// A message takes the node link, or the Raft group's link if that fails. Transaction messages try the links
// in the opposite order (decision 0066). So does a new node, which does not dial node links yet.
// A message to this node skips the link and reaches the same handler. A response returns to the core in its
// tag.
//
// Threading: one core. Memory: a heap copy of each message that goes to another core or stays on this node.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/peer/rpc.h"
#include "link_set.h"

namespace esc::peer {
class NodeLinks;
}

namespace esc::broker {

class ServiceRouter final : private peer::RpcTransport {
 public:
  // Handles a request or a notification, on the core of the replica that it addresses. A message for Raft
  // group 0 may concern the whole node, so it also arrives, with null, if the node has no such replica.
  using Serve = std::function<void(replica::RaftGroup*, const peer::RpcCaller&, ByteView payload)>;

  ServiceRouter(CoreContext& context, Serve serve);
  ~ServiceRouter() override;

  [[nodiscard]] peer::Rpc& rpc() { return rpc_; }
  void use_node_links(peer::NodeLinks& links) { node_links_ = &links; }
  // These three report on the links that can carry messages for Raft group 0 to the node. Only the
  // controller's core has any.
  [[nodiscard]] LinkSet links_to(NodeId node) const;
  [[nodiscard]] bool linked(NodeId node) const { return !links_to(node).empty(); }
  [[nodiscard]] FeatureLevel level_max(NodeId node) const;  // as in replica::RaftGroup
  // These two update this core's RaftGroupTable, and resend the pending calls if the leader changes.
  void set_local_leader(RaftGroupId group, NodeId leader, Term term);
  void set_reported_leader(RaftGroupId group, const KnownLeader& reported);
  // Delivers a message that is addressed to this node. It may have arrived on any core.
  void receive(const peer::RpcCaller& sender, ByteView payload);

 private:
  enum class Path : std::uint8_t { none, handler, group_link, node_link };
  struct Envelope {
    // The destination. For Path::handler, the node is the sender instead.
    peer::RpcAddress address;
    peer::Service service;
    Path path = Path::none;
    Path fallback = Path::none;
  };
  struct Message : Call, RouterOwned {
    Envelope envelope;
    std::vector<std::byte> payload;
  };

  [[nodiscard]] NodeId leader(RaftGroupId group) const override;
  [[nodiscard]] bool send(peer::RpcAddress to, peer::Service service, ByteView payload) override;
  // Returns the core that has the handler or the link, if there is one.
  [[nodiscard]] std::optional<CoreId> core_for(const Envelope& envelope) const;
  // These three return false if the message is dropped. deliver() must run on core_for(envelope).
  bool route(const Envelope& envelope, ByteView payload);
  bool deliver(const Envelope& envelope, ByteView payload);
  bool fall_back(const Envelope& envelope, ByteView payload);
  // Passes a copy of the message to deliver() on that core, never before it returns.
  void post(CoreId core, const Envelope& envelope, ByteView payload);
  void arrive(Message& message);

  CoreContext& context_;
  const Serve serve_;
  peer::NodeLinks* node_links_ = nullptr;  // set only on the controller's core of a node that has peers
  std::vector<std::unique_ptr<Message>> to_self_;
  io::Timer to_self_timer_;
  peer::Rpc rpc_;
};

}  // namespace esc::broker
