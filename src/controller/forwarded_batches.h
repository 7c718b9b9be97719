// Decodes the admin requests that other nodes send to the leader, and owns them until they complete.
//
// Threading: the core of Raft group 0. Memory: at most kBatchesMax batches.
#pragma once

#include <list>

#include "esc/controller/operations.h"
#include "esc/peer/rpc.h"

namespace esc::controller {

class ForwardedBatches {
 public:
  static constexpr std::size_t kBatchesMax = 256;

  explicit ForwardedBatches(peer::Rpc& rpc) : rpc_(rpc) {}
  ForwardedBatches(const ForwardedBatches&) = delete;
  ForwardedBatches& operator=(const ForwardedBatches&) = delete;

  // Decodes kServiceAdmin. When the batch completes, its outcomes go to the caller. Returns null if the
  // message is malformed or too many batches are pending.
  [[nodiscard]] AdminBatch* accept(const peer::RpcCaller& caller, ByteView payload);

 private:
  void respond(const peer::RpcCaller& caller, const AdminBatch& batch);

  peer::Rpc& rpc_;
  std::list<AdminBatch> batches_;
};

}  // namespace esc::controller
