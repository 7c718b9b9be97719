// Sends transaction messages to the leader of their destination Raft group, batched per event loop iteration.
// Undeliverable messages are dropped, and their senders retry.
//
// Threading: one core.
#pragma once

#include <vector>

#include "esc/peer/rpc.h"
#include "esc/txn/message.h"

namespace esc::broker {

class TransactionRouter {
 public:
  TransactionRouter(peer::Rpc& rpc, std::uint32_t groups_capacity) : rpc_(rpc), batches_(groups_capacity) {}

  // Adds the message to the batch of its Raft group. do_work() sends the batches.
  void send(const txn::Message& message);
  std::uint32_t do_work();
  // Decodes the payload of kServiceTransactions. Returns no messages if it is malformed.
  [[nodiscard]] static std::vector<txn::Message> open(ByteView payload);

 private:
  void flush(RaftGroupId group);

  peer::Rpc& rpc_;
  std::vector<std::vector<std::byte>> batches_;  // indexed by destination Raft group
  std::vector<RaftGroupId> begun_;               // the Raft groups whose batch may have messages
};

}  // namespace esc::broker
