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
#include "esc/replica/commit_waiter.h"

namespace esc::broker {

class AuthorizationWatch {
 public:
  // `master` is the committed catalog.
  AuthorizationWatch(CoreContext& context, const replica::Catalog& master);

  void on_service(NodeId from, peer::Service service, ByteView payload);
  // Renews and grants leases. The caller must first send all changes in `master` to every core. Otherwise a
  // core could receive the extended lease while it still has the old users and ACLs.
  std::uint32_t do_work();
  [[nodiscard]] const GivenLeases& given() const { return given_; }

 private:
  struct LeaseRequest {
    NodeId from;
    std::uint64_t tag = 0;
    Index newest;  // the catalog index for the response
  };
  void ask(replica::RaftGroup& group);
  void confirm(replica::RaftGroup& group);
  void confirmed(bool leads);
  [[nodiscard]] std::uint32_t send_responses(replica::RaftGroup& group);

  CoreContext& context_;
  const replica::Catalog& master_;
  AuthorizationLease lease_;
  GivenLeases given_;
  Term term_;  // the last term in which this node led Raft group 0
  replica::CommitWaiter led_;
  bool confirming_ = false;
  std::vector<LeaseRequest> confirming_for_;
  // The lease requests that wait for the next confirmation of this node's leadership.
  std::vector<LeaseRequest> arrived_;
  // The responses that are not sent yet. They may have to wait, because a link to another node queues only
  // one such message at a time.
  std::vector<LeaseRequest> responses_;
};

}  // namespace esc::broker
