// Implements replica::RaftGroupObserver by passing each callback to the responsible broker component.
#include "admin/audit_topic.h"
#include "admin/catalog_follower.h"
#include "admin/metadata_receiver.h"
#include "cluster/catalog_waiters.h"
#include "cluster/core_reporter.h"
#include "cluster/quorum_status.h"
#include "cluster/replica_watch.h"
#include "cluster/report_exchange.h"
#include "core/every_core.h"
#include "core/service_router.h"
#include "esc/broker/broker.h"
#include "esc/controller/controller.h"
#include "esc/peer/services.h"
#include "groups/coordinators.h"
#include "groups/lag_service.h"
#include "produce/producer_ids.h"
#include "transactions/pending_abort.h"
#include "transactions/transactions.h"

namespace esc::broker {

replica::ReplicatedState Broker::replicated_state(RaftGroupId group) {
  GroupCoordinatorHost& consumer_groups = coordinators_->host(group);
  replica::ReplicatedState state{.machines = {}, .transactional = &consumer_groups};
  if (group == catalog::kCatalogGroup) state.machines.push_back(committed_catalog_.get());
  state.machines.push_back(&consumer_groups);
  state.machines.push_back(&transactions_->host(group));
  return state;
}

void Broker::on_partition(RaftGroupId, replica::Partition& partition) {
  metadata_receiver_->on_partition(partition);
}

void Broker::on_catalog_fence() {
  core_reporter_->fence_changed();
}

void Broker::on_service(RaftGroupId group, NodeId from, peer::Service service, ByteView payload) {
  service_router_->receive({.address = {group, from}, .service = service}, payload);
}

void Broker::serve(replica::RaftGroup* group, const peer::RpcCaller& caller, ByteView payload) {
  if (caller.address.group == catalog::kCatalogGroup) {
    switch (caller.service.kind) {
      case peer::kServiceForwardedRequest: return catalog_waiters_->on_request(caller, payload);
      case peer::kServiceNodeReport: return report_exchange_->on_report(caller.address.node, payload);
      case peer::kServiceCatalogRequest: return catalog_server_->on_request(caller, payload);
      case peer::kServiceQuorumRequest:
        if (group != nullptr) report_quorum(context_, rpc(), *group, node_reports(), caller);
        return;
      default: break;
    }
  }
  if (group != nullptr) serve_replica(*group, caller, payload);
}

void Broker::serve_replica(replica::RaftGroup& group, const peer::RpcCaller& caller, ByteView payload) {
  switch (caller.service.kind) {
    case peer::kServiceProducerIdRequest:
      return producer_ids_->on_request(group, caller, context_.env().clock.now());
    case peer::kServiceAudit: return audit_topic_->store(group, caller, payload);
    case peer::kServiceOffsetRead: return coordinators_->forwarded_reads().on_request(group, caller, payload);
    case peer::kServiceBalance: return group.hurry_balance();
    case peer::kServiceTransactions: return transactions_->on_messages(group, payload);
    case peer::kServiceLagRequest: return lag_service_->on_request(group, caller, payload);
    case peer::kServiceAbortRequest: return serve_abort(*transactions_, rpc(), group, caller, payload);
    default: break;
  }
  if (group.id() == catalog::kCatalogGroup && catalog_follower_->started())
    controller_->serve(caller, payload);
}

void Broker::on_leading(RaftGroupId group, Term term) {
  announce_leader(group, context_.options().node, term);
}

void Broker::on_leader_changed(RaftGroupId group, NodeId leader, Term term) {
  // on_leading() announces this node later, when it is ready to assign offsets.
  const bool self = leader == context_.options().node;
  announce_leader(group, self ? NodeId(0) : leader, term);
}

void Broker::announce_leader(RaftGroupId group, NodeId leader, Term term) {
  core_reporter_->hurry();
  notify_every_core<ServiceRouter>(context_.router(), [group, leader, term](ServiceRouter& target) {
    target.set_local_leader(group, leader, term);
  });
}

}  // namespace esc::broker
