// Allocates producer ids for InitProducerId.
//
// A Raft leader reserves blocks of ids through its Raft log, so no id is issued twice, even across leader
// changes. A node that leads no Raft group requests an id from a leader and resends lost requests.
//
// Threading: one core. Memory: each call belongs to its request.
#pragma once

#include "esc/broker/core_context.h"
#include "esc/wire/error_code.h"

namespace esc::broker {

struct Request;

struct ProducerIdCall : Call, ListNode<ProducerIdCall> {
  Request* request = nullptr;
  RaftGroupId group;
  std::uint64_t tag = 0;
  Nanos deadline = 0;
  Nanos ask_again_at = 0;
  std::int64_t id = -1;
  wire::ErrorCode code = wire::ErrorCode::none;
};

class ProducerIds {
 public:
  explicit ProducerIds(CoreContext& context) : context_(context) {}

  // Replies to the call with an id, or with an error after one second. Runs on the core of call.group.
  void enqueue(ProducerIdCall& call);
  void on_service(RaftGroupId group, NodeId from, peer::Service service, ByteView payload);
  std::uint32_t do_work(Nanos now);

 private:
  [[nodiscard]] bool advance(ProducerIdCall& call, Nanos now);
  void ask_leader(ProducerIdCall& call, Nanos now);

  CoreContext& context_;
  IntrusiveList<ProducerIdCall> waiting_;
  std::uint64_t last_tag_ = 0;
};

}  // namespace esc::broker
