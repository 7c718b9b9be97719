// Measures consumer lag on the leader of a Raft group, for a LagSurvey on any node.
//
// Threading: the core of the Raft group. Memory: one survey and one read buffer per request in progress.
#pragma once

#include "esc/broker/buffer_pool.h"
#include "esc/broker/core_context.h"
#include "esc/peer/rpc.h"

namespace esc::broker {

class LagService {
 public:
  LagService(CoreContext& context, peer::Rpc& rpc, BufferPool& room)
      : context_(context), rpc_(rpc), room_(room) {}

  // Handles kServiceLagRequest.
  void on_request(const replica::RaftGroup& group, const peer::RpcCaller& caller, ByteView payload);

 private:
  struct Survey;

  CoreContext& context_;
  peer::Rpc& rpc_;
  BufferPool& room_;
  std::uint32_t in_progress_ = 0;
};

}  // namespace esc::broker
