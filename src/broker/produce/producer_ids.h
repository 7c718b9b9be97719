// Allocates producer ids for InitProducerId and the audit topic.
//
// A Raft leader reserves blocks of ids through its Raft log, so no id is issued twice, even across leader
// changes. A repeated request only wastes an id.
//
// Threading: one core.
#pragma once

#include <functional>
#include <optional>
#include <vector>

#include "esc/peer/rpc.h"
#include "esc/replica/raft_group.h"

namespace esc::broker {

// Asks the leader of the Raft group. `done` gets nullopt if no id is available within one second.
void request_producer_id(peer::Rpc& rpc, RaftGroupId group,
                         std::function<void(std::optional<std::int64_t>)> done);

// The leader's side.
class ProducerIds {
 public:
  explicit ProducerIds(peer::Rpc& rpc) : rpc_(rpc) {}

  // Handles kServiceProducerIdRequest.
  void on_request(replica::RaftGroup& group, const peer::RpcCaller& caller, Nanos now);
  std::uint32_t do_work(Nanos now);

 private:
  struct Waiting {
    replica::RaftGroup* group = nullptr;
    peer::RpcCaller caller;
    Nanos until = 0;
  };

  // Returns false if the request must wait for the commit of a new block.
  [[nodiscard]] bool serve(replica::RaftGroup& group, const peer::RpcCaller& caller);

  peer::Rpc& rpc_;
  std::vector<Waiting> waiting_;
};

}  // namespace esc::broker
