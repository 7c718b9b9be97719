// Serves this node's catalog to the RemoteCatalog of other nodes. A request waits until there is a change, so
// the change needs only one message to reach the other node.
//
// Threading: the controller's core. Memory: catalog::TransferLimits, and a snapshot while one is being sent.
#pragma once

#include <map>

#include "esc/broker/core_context.h"
#include "esc/catalog/transfer.h"
#include "esc/peer/rpc.h"

namespace esc::broker {

class CatalogServer {
 public:
  static constexpr Nanos kWaitMax = 400 * kMillisecond;

  CatalogServer(CoreContext& context, peer::Rpc& rpc)
      : context_(context), rpc_(rpc), sender_(context.options().catalog_transfer) {}

  // Must get every update that the core's ClusterView gets.
  void add(const catalog::Update& update);
  // Handles kServiceCatalogRequest.
  void on_request(const peer::RpcCaller& caller, ByteView payload);
  // `term` is FeedStatus::term.
  std::uint32_t do_work(Nanos now, Term term);

 private:
  struct Waiting {
    peer::RpcCaller caller;
    catalog::TransferRequest request;
    Nanos until = 0;
  };

  void respond(const Waiting& waiting, Nanos now, Term term);

  CoreContext& context_;
  peer::Rpc& rpc_;
  catalog::CatalogSender sender_;
  std::map<NodeId, Waiting> waiting_;
  Nanos next_look_ = 0;
  Nanos drop_snapshot_at_ = 0;
};

}  // namespace esc::broker
