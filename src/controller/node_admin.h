// Adds and decommissions nodes and updates their addresses. The leader of Raft group 0 proposes one change at
// a time, each as a complete node list in the catalog (the cluster metadata).
//
// A decommission takes two changes. The first marks the node as `leaving`, which makes the leader of each
// Raft group remove it from the membership. When all Raft groups have done so, the second deletes the node
// from the list. With a replication factor, the node is first marked as draining, and the planner moves its
// replicas away.
//
// Threading: the core of Raft group 0. Memory: one small object per request.
#pragma once

#include <string>
#include <vector>

#include "esc/controller/host.h"
#include "esc/controller/operations.h"
#include "esc/replica/raft_group.h"
#include "esc/wire/error_code.h"
#include "node_addresses.h"
#include "upgrade.h"

namespace esc::controller {

class NodeAdmin {
 public:
  // `group` is Raft group 0. `upgrade` shows whether a new cluster has yet to set its initial feature level.
  // Address changes wait until that level is set.
  NodeAdmin(const Host& host, replica::RaftGroup& group, const Upgrade& upgrade);

  void enqueue(NodeChangeRequest& admin_request) { admin_requests_.push_back(admin_request); }
  [[nodiscard]] bool idle() const { return admin_requests_.empty() && !checking_; }
  // Advances pending changes. `master` is the committed catalog, and `known` is the catalog index that all
  // local cores have applied.
  std::uint32_t do_work(Nanos now, const catalog::Catalog& master, Index known);

  // Returns true unless a proposal is still uncommitted.
  [[nodiscard]] bool committed(const catalog::Catalog& master) const { return pending_ <= master.applied(); }

  // Handles kServiceHome, in which another node reports its addresses.
  void on_address_report(NodeId from, ByteView payload) { node_addresses_.on_report(from, payload); }

  // Returns the reason why the node cannot be added, or an empty string if it can.
  [[nodiscard]] static std::string reject_add(const NodeList& nodes, const NodeRecord& added);

 private:
  std::uint32_t respond(const catalog::Catalog& master, Index known);
  // Proposes or rejects the change. Returns false if the Raft log has no room and the caller must retry.
  [[nodiscard]] bool apply_change(NodeChangeRequest& admin_request, const catalog::Catalog& master);
  // Returns true if a Raft group must get a placement before the node is added, and proposes that.
  [[nodiscard]] bool pins_first(const NodeRecord& added, const catalog::Catalog& master,
                                const NodeList& nodes);
  // These two return the command, unless they set an error in the request.
  [[nodiscard]] catalog::CatalogCommand request_add(NodeChangeRequest& admin_request,
                                                    const catalog::Catalog& master, NodeList nodes);
  [[nodiscard]] catalog::CatalogCommand request_remove(NodeChangeRequest& admin_request,
                                                       const catalog::Catalog& master, NodeList nodes);
  [[nodiscard]] std::string reject_remove(const catalog::Catalog& master, const NodeList& nodes,
                                          NodeId node) const;
  // Returns the voters of the Raft groups that are on all nodes.
  [[nodiscard]] std::vector<NodeId> common_voters(const catalog::Catalog& master,
                                                  const NodeList& nodes) const;
  [[nodiscard]] bool is_alive(NodeId node) const;
  [[nodiscard]] bool propose(const catalog::CatalogCommand& command, Index& index);
  // Proposes a new node list if nodes have reported new addresses.
  void propose_address_changes(Nanos now, const catalog::Catalog& master);
  // Returns true if the list includes every member of Raft group 0.
  [[nodiscard]] bool has_all_members(const NodeList& nodes) const;
  void finish_drain(const catalog::Catalog& master);
  void finish_removal(Nanos now, const catalog::Catalog& master);
  void check_leaving(const catalog::Catalog& master, NodeId node);

  const Host& host_;
  replica::RaftGroup& group_;
  const Upgrade& upgrade_;
  IntrusiveList<NodeChangeRequest> admin_requests_;
  // The Raft index of the latest proposal. Nothing more is proposed until this one is applied.
  Index pending_;
  Term term_;
  bool checking_ = false;
  NodeId nobody_counts_;  // a leaving node that all Raft groups have removed; 0 if none
  Index leaving_since_;   // a catalog index at which the leaving node is marked; 0 if no node is leaving
  Nanos next_check_ = 0;
  Index drain_checked_at_;  // the catalog index at which no draining node was ready to leave
  NodeAddresses node_addresses_;
  Nanos next_settling_ = 0;
  obs::LogLimiter rejection_limiter_{.burst = 1, .interval = 60 * kSecond};
};

}  // namespace esc::controller
