// Grants catalog leases on the leader of Raft group 0. esc/controller/catalog_lease.h has the
// protocol. A lease is the catalog index at a confirmed leadership, which the leaders of other Raft groups
// also request before they change their members.
//
// Threading: the core of Raft group 0.
#pragma once

#include <vector>

#include "esc/controller/catalog_lease.h"
#include "esc/controller/host.h"
#include "esc/replica/raft_group.h"

namespace esc::controller {

class LeaseGranter {
 public:
  // `group` is Raft group 0, and `master` is its committed catalog.
  LeaseGranter(const Host& host, replica::RaftGroup& group, const catalog::Catalog& master)
      : host_(host), group_(group), master_(master) {}

  // Handles kServiceLease and kServiceCatalogIndexRequest.
  void on_request(const peer::RpcCaller& caller);
  void do_work();
  [[nodiscard]] bool idle() const { return !confirming_; }
  [[nodiscard]] const GivenLeases& given() const { return given_; }

 private:
  void confirm();
  void confirmed(bool leads);

  const Host& host_;
  replica::RaftGroup& group_;
  const catalog::Catalog& master_;
  GivenLeases given_;
  Term term_;  // the last term in which this node led Raft group 0
  replica::CommitWaiter led_;
  bool confirming_ = false;
  std::vector<peer::RpcCaller> confirming_for_;
  // The lease requests that wait for the next confirmation of this node's leadership.
  std::vector<peer::RpcCaller> arrived_;
};

}  // namespace esc::controller
