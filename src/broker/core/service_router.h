// Carries the messages of this core's peer::Rpc, so that any core can call any Raft group.
//
//   calling core -> core of the local replica -> link of that Raft group -> handler on the other node
//
// A message to this node skips the link and reaches the same handler. A response returns to the core in its
// tag. A message for a Raft group without a local replica is dropped, because only members have links.
//
// Threading: one core. Memory: a heap copy of each message that goes to another core or stays on this node.
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/peer/rpc.h"

namespace esc::broker {

class ServiceRouter final : private peer::RpcTransport {
 public:
  // Handles a request or a notification, on the core of the replica that it addresses.
  using Serve = std::function<void(replica::RaftGroup&, const peer::RpcCaller&, ByteView payload)>;

  ServiceRouter(CoreContext& context, Serve serve);
  ~ServiceRouter() override;

  [[nodiscard]] peer::Rpc& rpc() { return rpc_; }
  // These two report on the link of Raft group 0 to the node, as in replica::RaftGroup. Only the controller's
  // core has that link.
  [[nodiscard]] bool linked(NodeId node) const;
  [[nodiscard]] FeatureLevel level_max(NodeId node) const;
  // Delivers a message that is addressed to this node.
  void receive(const peer::RpcCaller& sender, ByteView payload);

 private:
  struct Message : Call, RouterOwned {
    peer::RpcCaller sender;
    NodeId to;
    std::vector<std::byte> payload;
  };

  [[nodiscard]] NodeId leader(RaftGroupId group) const override;
  [[nodiscard]] bool send(peer::RpcAddress to, peer::Service service, ByteView payload) override;
  // Passes a copy of the message to deliver() on that core, never before it returns.
  void post(CoreId core, const peer::RpcCaller& sender, NodeId to, ByteView payload);
  void arrive(Message& message);
  void deliver(const Message& message);
  bool send_on_link(peer::RpcAddress to, peer::Service service, ByteView payload);

  CoreContext& context_;
  const Serve serve_;
  std::vector<std::unique_ptr<Message>> to_self_;
  io::Timer to_self_timer_;
  peer::Rpc rpc_;
};

}  // namespace esc::broker
