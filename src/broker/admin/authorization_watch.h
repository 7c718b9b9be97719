// Renews the lease that allows this node to use its copy of the users and ACLs. On the leader of Raft group
// 0, it also grants leases to the other nodes. See authorization_lease.h for the protocol.
//
//   any node --kServiceLease--> leader, which confirms its leadership with a majority
//   any node <--kServiceLeaseGiven-- the catalog (metadata) index that the node must apply
//
// A node that uses neither authentication nor authorization requests no lease. Lost messages are harmless,
// because requests are periodic.
//
// Threading: the core of Raft group 0.
#pragma once

#include <vector>

#include "authorization_lease.h"
#include "esc/broker/core_context.h"
#include "esc/peer/rpc.h"
#include "esc/replica/commit_waiter.h"

namespace esc::broker {

class AuthorizationWatch {
 public:
  // `group` is Raft group 0, and `master` is its committed catalog.
  AuthorizationWatch(CoreContext& context, peer::Rpc& rpc, replica::RaftGroup& group,
                     const catalog::Catalog& master)
      : context_(context), rpc_(rpc), group_(group), master_(master) {}

  // Handles kServiceLease.
  void on_request(const peer::RpcCaller& caller);
  // Renews and grants leases. The caller must first send all changes in `master` to every core. Otherwise a
  // core could receive the extended lease while it still has the old users and ACLs.
  void do_work();
  [[nodiscard]] const GivenLeases& given() const { return given_; }

 private:
  void ask();
  void on_response(Nanos asked_at, ByteView payload);
  void confirm();
  void confirmed(bool leads);

  CoreContext& context_;
  peer::Rpc& rpc_;
  replica::RaftGroup& group_;
  const catalog::Catalog& master_;
  AuthorizationLease lease_;
  GivenLeases given_;
  Term term_;  // the last term in which this node led Raft group 0
  replica::CommitWaiter led_;
  bool confirming_ = false;
  std::vector<peer::RpcCaller> confirming_for_;
  // The lease requests that wait for the next confirmation of this node's leadership.
  std::vector<peer::RpcCaller> arrived_;
};

}  // namespace esc::broker
