// Applies changes to the catalog (the cluster metadata) on the leader of Raft group 0, one AdminCall at a
// time. A call holds one or more admin requests, such as one for each topic to create, and each admin request
// gets its own outcome.
//
//   validate -> append to the Raft log -> commit -> apply on all cores and reachable nodes -> reply
//
// If the node is not the leader or loses leadership, the remaining changes are forwarded to the new leader.
//
// The reply to a change that revokes permissions is delayed until no node can use the old permissions
// (authorization_lease.h). Later calls do not wait for that reply.
//
// Threading: the core of Raft group 0. Memory: uses the heap, because this is not a hot path.
#pragma once

#include "admin_call.h"
#include "admin_relay.h"
#include "authorization_lease.h"
#include "catalog_progress.h"
#include "esc/catalog/validation.h"
#include "upgrade.h"

namespace esc::broker {

// If a node supports this feature level, it reports how far it has applied the catalog. If such a node
// rejects a forwarded change with NOT_CONTROLLER (41), that attempt can never be committed, so the sender may
// safely retry it.
inline constexpr FeatureLevel kLevelOfCatalogProgress{2};

class AdminQueue {
 public:
  // `group` is Raft group 0, and `master` is its committed catalog. `relay` forwards calls to the leader.
  // `leases` tracks the authorization leases of the other nodes.
  AdminQueue(CoreContext& context, replica::RaftGroup& group, const catalog::Catalog& master,
             const Upgrade& upgrade, AdminRelay& relay, const GivenLeases& leases)
      : context_(context),
        group_(group),
        master_(master),
        upgrade_(upgrade),
        relay_(relay),
        leases_(leases) {}
  AdminQueue(const AdminQueue&) = delete;
  AdminQueue& operator=(const AdminQueue&) = delete;

  // Queues a call. Admin requests that the API handler has already rejected are skipped and keep their error.
  void enqueue(AdminCall& call);
  // Advances the oldest call. `known` is the highest Raft index of the catalog that all cores of this node
  // have applied. `sized` is the result of InitialSizing::advance().
  std::uint32_t do_work(Nanos now, Index known, bool sized);
  // Replies to a finished call. The reply to a revocation is delayed.
  void reply(AdminCall& call);
  // Stores the report from `node` that it has applied the catalog up to `index`.
  void known_at(NodeId node, Index index) { catalog_progress_.hear(node, index); }

 private:
  [[nodiscard]] catalog::ValidationContext validation_context(const AdminCall& call) const;
  [[nodiscard]] bool propose(AdminCall& call);
  void validate(AdminCall& call);
  // Returns true if all outcomes are final. Some outcomes, such as rejections, need no Raft log entry. A
  // leader that has been deposed without noticing could base them on a stale catalog. They therefore become
  // final only after a majority confirms this node's leadership.
  [[nodiscard]] bool stands(AdminCall& call);
  // Determines whether the call's last proposal was committed, after this node has lost leadership. Returns
  // false if that is not known yet and the caller must try again later.
  [[nodiscard]] bool settle_last(AdminCall& call, Nanos now);
  // Forwards a call to the leader through the relay. Returns false if the call must not be forwarded, for
  // example because another node has already forwarded it to this node.
  [[nodiscard]] bool hand_over(AdminCall& call);
  void reject_rest(AdminCall& call);
  // Returns true when the reply need not wait any longer for other nodes to apply the change. The wait has a
  // timeout. The reply does not wait for disconnected nodes, or for nodes below kLevelOfCatalogProgress.
  [[nodiscard]] bool known_everywhere(AdminCall& call, Nanos now);
  void note_revocations(AdminCall& call, std::size_t admin_requests) const;
  // Returns true if no node can use the revoked permission anymore. For each node, either the node has
  // applied the revocation, or all leases that it obtained before the revocation have expired.
  [[nodiscard]] bool holds_everywhere(const AdminCall& call, Index known) const;
  std::uint32_t reply_to_revocations(Index known);

  CoreContext& context_;
  replica::RaftGroup& group_;
  const catalog::Catalog& master_;
  const Upgrade& upgrade_;
  AdminRelay& relay_;
  const GivenLeases& leases_;
  CatalogProgress catalog_progress_;
  IntrusiveList<AdminCall> calls_;
  IntrusiveList<AdminCall> revocations_;  // applied revocations whose replies are delayed
};

}  // namespace esc::broker
