// Keeps the lease of this node by which it goes by users and rules, and gives those of the others while it
// leads group 0: see authorization_lease.h.
//
//   any node --kServiceLease--> leader of group 0: confirmed by a majority
//   any node <--kServiceLeaseGiven-- up to where it must know the catalog
//
// Who needs neither logins nor rights asks for nothing. Messages may be lost: the next question comes soon.
//
// Threading: the core of group 0.
#pragma once

#include <vector>

#include "authorization_lease.h"
#include "esc/broker/core_context.h"
#include "esc/replica/commit_waiter.h"

namespace esc::broker {

class AuthorizationWatch {
 public:
  // `master`: what group 0 has committed.
  AuthorizationWatch(CoreContext& context, const replica::Catalog& master);

  void on_service(NodeId from, peer::Service service, ByteView payload);
  // Whatever `master` has was sent to every core before: what they are told here comes behind it.
  std::uint32_t do_work();
  [[nodiscard]] const GivenLeases& given() const { return given_; }

 private:
  struct LeaseRequest {
    NodeId from;
    std::uint64_t tag = 0;
    Index newest;  // of the answer
  };
  void ask(replica::RaftGroup& group);
  void confirm(replica::RaftGroup& group);
  void confirmed(bool leads);
  [[nodiscard]] std::uint32_t send_responses(replica::RaftGroup& group);

  CoreContext& context_;
  const replica::Catalog& master_;
  AuthorizationLease lease_;
  GivenLeases given_;
  Term term_;  // the last one in which this node led
  replica::CommitWaiter led_;
  bool confirming_ = false;
  std::vector<LeaseRequest> confirming_for_;
  std::vector<LeaseRequest> arrived_;    // since then
  std::vector<LeaseRequest> responses_;  // the link has one message at a time
};

}  // namespace esc::broker
