// Routes transaction messages to the leader of their destination Raft group. A message goes to the local core
// that owns the Raft group, and from there over the peer link to the leader. Undeliverable messages are
// dropped, and their senders retry.
//
// Threading: one core.
#pragma once

#include <deque>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/txn/message.h"

namespace esc::broker {

class TransactionRouter {
 public:
  explicit TransactionRouter(CoreContext& context) : context_(context), waiting_(context.options().groups) {}

  // Queues a message for a Raft group that another core owns or another node leads. do_work() sends it.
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
