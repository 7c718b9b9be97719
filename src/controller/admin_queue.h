// Applies changes to the catalog (the cluster metadata) on the leader of Raft group 0, one AdminBatch at a
// time. A batch holds one or more admin requests, such as one for each topic to create, and each admin
// request gets its own outcome.
//
//   validate -> append to the Raft log -> commit -> apply on all cores and reachable nodes -> reply
//
// If the node is not the leader or loses leadership, the remaining changes are forwarded to the new leader.
//
// The reply to a change of permissions or of cleanup settings is delayed until no node can use the old ones
// (catalog_lease.h). The reply to a fenced change is delayed until its Raft groups confirm it (fences.h).
// Later batches do not wait for these replies, or for a batch that waits to reuse the name of a deleted
// topic.
//
// Threading: the core of Raft group 0. Memory: uses the heap, because this is not a hot path.
#pragma once

#include "catalog_progress.h"
#include "esc/catalog/validation.h"
#include "esc/controller/catalog_lease.h"
#include "esc/controller/operations.h"
#include "fences.h"
#include "upgrade.h"

namespace esc::controller {

class AdminQueue {
 public:
  // The conditions for which some kinds of admin requests wait.
  struct Preconditions {
    bool sized = false;            // a new cluster has its Raft groups and its replication factor
    bool nodes_committed = false;  // the result of NodeAdmin::committed()
    bool policy_settled = false;   // the result of PolicyKeeper::settled()
  };

  // `group` is Raft group 0, and `master` is its committed catalog. `leases` tracks the catalog leases
  // of the other nodes.
  AdminQueue(const Host& host, replica::RaftGroup& group, const catalog::Catalog& master,
             const Upgrade& upgrade, const GivenLeases& leases, const Fences& fences)
      : host_(host), group_(group), master_(master), upgrade_(upgrade), leases_(leases), fences_(fences) {}
  AdminQueue(const AdminQueue&) = delete;
  AdminQueue& operator=(const AdminQueue&) = delete;

  // Queues a batch. Admin requests that the API handler has already rejected are skipped and keep their
  // error.
  void enqueue(AdminBatch& batch);
  // Returns true if no batch has begun, so that the catalog shows the effect of all earlier ones.
  [[nodiscard]] bool between_batches();
  // Queues a new batch before all others. Requires between_batches().
  void enqueue_first(AdminBatch& batch);
  // Advances the oldest batch. `known` is the highest Raft index of the catalog that all cores of this node
  // have applied.
  std::uint32_t do_work(Nanos now, Index known, Preconditions met);
  // Returns true while a batch that moves or adds Raft groups has an uncommitted proposal.
  [[nodiscard]] bool proposes_placement();
  [[nodiscard]] bool idle() const { return batches_.empty() && delayed_.empty() && parked_.empty(); }
  // Replies to a finished batch. The reply may be delayed.
  void reply(AdminBatch& batch);
  // Stores the report from `node` that it has applied the catalog up to `index`.
  void known_at(NodeId node, Index index) { catalog_progress_.hear(node, index); }

 private:
  [[nodiscard]] catalog::ValidationContext validation_context(const AdminBatch& batch) const;
  [[nodiscard]] bool propose(AdminBatch& batch, Nanos now);
  // Takes the batch out of the queue until the catalog has forgotten the topic. Returns false if it may wait
  // no longer.
  [[nodiscard]] bool park(AdminBatch& batch, const catalog::DeletedTopic& predecessor, Nanos now);
  std::uint32_t resume_parked(Nanos now);
  void validate(AdminBatch& batch);
  // Returns true if all outcomes are final. Some outcomes, such as rejections, need no Raft log entry. A
  // leader that has been deposed without noticing could base them on a stale catalog. They therefore become
  // final only after a majority confirms this node's leadership.
  [[nodiscard]] bool stands(AdminBatch& batch);
  // Determines whether the batch's last proposal was committed, after this node has lost leadership. Returns
  // false if that is not known yet and the caller must try again later.
  [[nodiscard]] bool settle_last(AdminBatch& batch, Nanos now);
  // Returns a batch to its submitter, which forwards it to the leader. Returns false if the batch must not be
  // forwarded, for example because another node has already forwarded it to this node.
  [[nodiscard]] bool hand_over(AdminBatch& batch, Nanos now);
  void reject_rest(AdminBatch& batch);
  // Returns true when the reply need not wait any longer for other nodes to apply the change. The wait has a
  // timeout. The reply does not wait for disconnected nodes.
  [[nodiscard]] bool known_everywhere(AdminBatch& batch, Nanos now);
  void note_delays(AdminBatch& batch, std::size_t admin_requests, Nanos now) const;
  [[nodiscard]] bool is_confirmed(AdminBatch& batch) const;
  // Returns true if no node can use the revoked permission anymore. For each node, either the node has
  // applied the revocation, or all leases that it obtained before the revocation have expired.
  [[nodiscard]] bool holds_everywhere(const AdminBatch& batch, Index known) const;
  std::uint32_t reply_to_delayed(Nanos now, Index known);

  const Host& host_;
  replica::RaftGroup& group_;
  const catalog::Catalog& master_;
  const Upgrade& upgrade_;
  const GivenLeases& leases_;
  const Fences& fences_;
  CatalogProgress catalog_progress_;
  IntrusiveList<AdminBatch> batches_;
  IntrusiveList<AdminBatch> delayed_;  // applied batches whose replies wait
  IntrusiveList<AdminBatch> parked_;   // see park()
};

}  // namespace esc::controller
