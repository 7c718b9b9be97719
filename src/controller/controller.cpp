#include "esc/controller/controller.h"

#include "admin_queue.h"
#include "balancer.h"
#include "esc/peer/services.h"
#include "forwarded_batches.h"
#include "initial_sizing.h"
#include "lease_granter.h"
#include "move_tracker.h"
#include "node_admin.h"
#include "policy_keeper.h"
#include "upgrade.h"

namespace esc::controller {

struct Controller::Parts {
  Host host;
  replica::RaftGroup& group;
  CommittedCatalog& committed;
  Upgrade upgrade{host, group, committed.state()};
  NodeAdmin nodes{host, group, upgrade};
  LeaseGranter leases{host, group, committed.state()};
  InitialSizing sizing{host, group, committed.state()};
  MoveTracker moves{host, group, committed.state()};
  ForwardedBatches forwarded{host.rpc};
  Fences fences{host, group, committed.state()};
  PolicyKeeper policy{host, group, committed.state(), fences};
  AdminQueue queue{host, group, committed.state(), upgrade, leases.given(), fences};
  Balancer balancer{host, group, committed.state(), queue};
};

Controller::Controller(Host host, replica::RaftGroup& group, CommittedCatalog& catalog)
    : parts_(new Parts{.host = std::move(host), .group = group, .committed = catalog}) {}

Controller::~Controller() = default;

std::optional<catalog::Update> Controller::next(std::optional<Index> known) {
  return parts_->committed.next(known);
}

catalog::FeedStatus Controller::status() const {
  const replica::RaftGroup& group = parts_->group;
  return {.leader = group.leader(),
          .caught_up = group.caught_up() && !initial_level_pending() && !parts_->policy.pending(),
          .newest = committed().applied(),
          .level = group.level(),
          .term = committed().applied() == Index(0) ? Term(0) : group.term()};
}

void Controller::submit(AdminBatch& batch) {
  parts_->queue.enqueue(batch);
}

void Controller::submit(NodeChangeRequest& request) {
  parts_->nodes.enqueue(request);
}

void Controller::submit(FeatureLevelRequest& request) {
  parts_->upgrade.enqueue(request);
}

void Controller::complete(AdminBatch& batch) {
  parts_->queue.reply(batch);
}

void Controller::serve(const peer::RpcCaller& caller, ByteView payload) {
  Parts& parts = *parts_;
  const NodeId from = caller.address.node;
  switch (caller.service.kind) {
    case peer::kServiceAdmin:
      if (AdminBatch* const batch = parts.forwarded.accept(caller, payload)) submit(*batch);
      return;
    case peer::kServiceLevels: return parts.upgrade.on_heard(payload);
    case peer::kServiceCatalogKnown: return parts.queue.known_at(from, Index(caller.service.tag));
    case peer::kServiceHome: return parts.nodes.on_address_report(from, payload);
    case peer::kServiceCoresRequest: return parts.sizing.on_request(caller);
    case peer::kServiceCatalogIndexRequest:
    case peer::kServiceLease: return parts.leases.on_request(caller);
    default: return;
  }
}

std::uint32_t Controller::do_work(Nanos now, const HostProgress& progress) {
  Parts& parts = *parts_;
  std::uint32_t work = parts.upgrade.do_work(now, progress.level);
  if (!progress.started) return work;
  parts.leases.do_work();
  parts.moves.do_work(now);
  parts.fences.do_work();
  // The placements and the node list are validated against each other, so only one may have an uncommitted
  // change.
  const catalog::Catalog& master = parts.committed.state();
  if (!parts.queue.proposes_placement()) work += parts.nodes.do_work(now, master, progress.applied);
  const bool sized = parts.sizing.advance(now);
  const bool nodes_committed = parts.nodes.committed(master);
  if (nodes_committed && parts.queue.between_batches()) parts.policy.do_work(now);
  const bool policy_settled = parts.policy.settled();
  if (nodes_committed && policy_settled && !initial_level_pending()) parts.balancer.do_work(now, sized);
  return work + parts.queue.do_work(now, progress.applied,
                                    {.sized = sized && !parts.balancer.delays_topics(now),
                                     .nodes_committed = nodes_committed,
                                     .policy_settled = policy_settled});
}

const catalog::Catalog& Controller::committed() const {
  return parts_->committed.state();
}

bool Controller::idle() const {
  const Parts& parts = *parts_;
  return parts.queue.idle() && parts.nodes.idle() && parts.upgrade.idle() && parts.leases.idle() &&
         parts.sizing.idle();
}

bool Controller::leading() const {
  return parts_->group.leading();
}

BalanceStatus Controller::balance_status() const {
  return parts_->balancer.status();
}

std::vector<std::string> Controller::policy_differences() const {
  return parts_->policy.differences();
}

bool Controller::initial_level_pending() const {
  return parts_->upgrade.initial_level_pending();
}

}  // namespace esc::controller
