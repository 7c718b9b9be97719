// Routes transaction messages to the leader of their destination Raft group. On each node, one core owns a
// given Raft group. A message first goes to that core of this node. If another node is the leader, that core
// forwards the message over the peer link. Undeliverable messages are dropped, and their senders retry.
//
// Threading: one core.
#pragma once

#include <deque>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/txn/message.h"

namespace esc::broker {

// Carries messages to the core of their Raft group.
struct ForwardCall : Call, RouterOwned {
  std::deque<txn::Message> messages;
};

class TransactionRouter {
 public:
  explicit TransactionRouter(CoreContext& context)
      : context_(context), waiting_(context.options().groups_capacity()) {}

  // Queues a message that this core cannot deliver directly, because the destination Raft group belongs to
  // another core or has its leader on another node. do_work() sends the queued messages.
  void send(txn::Message message);
  std::uint32_t do_work();
  // Decodes a payload received from a peer. Returns no messages if it is malformed.
  [[nodiscard]] static std::vector<txn::Message> open(ByteView payload);

 private:
  void send_to_core(RaftGroupId group);
  [[nodiscard]] bool send_to_leader(replica::RaftGroup& group);

  CoreContext& context_;
  std::vector<std::deque<txn::Message>> waiting_;  // indexed by destination Raft group
  std::vector<std::byte> payload_;
};

}  // namespace esc::broker
