// Renews the lease that allows this node to use its users and ACLs, and to delete and compact records. See
// esc/controller/catalog_lease.h for the protocol.
//
//   any node --kServiceLease--> leader, which confirms its leadership with a majority
//   any node <--kServiceLeaseGiven-- the catalog (metadata) index that the node must apply
//
// A single node that uses neither authentication nor authorization requests no lease. Lost messages are
// harmless, because requests are periodic.
//
// Threading: the core of Raft group 0.
#pragma once

#include "esc/broker/core_context.h"
#include "esc/controller/catalog_lease.h"
#include "esc/peer/rpc.h"

namespace esc::broker {

class LeaseRenewer {
 public:
  LeaseRenewer(CoreContext& context, peer::Rpc& rpc) : context_(context), rpc_(rpc) {}

  // `sent` is the catalog index up to which all changes have been sent to every core. A core then receives
  // the extended lease after the new users and ACLs. `leader` is the source of the catalog, or 0. A leader
  // that only a report names may have another history, so its catalog index would prove nothing.
  void do_work(Index sent, NodeId leader);

 private:
  void ask();
  void on_response(Nanos asked_at, ByteView payload);

  CoreContext& context_;
  peer::Rpc& rpc_;
  controller::CatalogLease lease_;
};

}  // namespace esc::broker
