// Takes a message about a transaction towards the leader of its Raft group: to the core that has that group
// on this node, and from there over the group's own link. What cannot leave is dropped: its sender asks
// again.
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

  // For a group that another core has, or another node leads. It leaves with do_work().
  void send(txn::Message message);
  std::uint32_t do_work();
  // The messages of a service; none when the bytes make no sense.
  [[nodiscard]] static std::vector<txn::Message> open(ByteView payload);

 private:
  void send_to_core(RaftGroupId group);
  [[nodiscard]] bool send_to_leader(replica::RaftGroup& group);

  CoreContext& context_;
  std::vector<std::deque<txn::Message>> waiting_;  // by the group that they are for
  std::vector<std::byte> payload_;
};

}  // namespace esc::broker
