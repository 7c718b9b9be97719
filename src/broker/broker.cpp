#include "esc/broker/broker.h"

#include "admin/audit_topic.h"
#include "admin/canaries.h"
#include "admin/catalog_source.h"
#include "admin/controller_client.h"
#include "admin/controller_host.h"
#include "admin/metadata_receiver.h"
#include "admin/placement_checks.h"
#include "api/handlers.h"
#include "cluster/catalog_waiters.h"
#include "cluster/core_reporter.h"
#include "cluster/leader_hints.h"
#include "cluster/limit_survey.h"
#include "cluster/node_liveness.h"
#include "cluster/replica_watch.h"
#include "cluster/report_exchange.h"
#include "core/every_core.h"
#include "core/service_router.h"
#include "esc/controller/controller.h"
#include "fetch/fetch_call.h"
#include "fetch/fetch_session.h"
#include "groups/coordinators.h"
#include "groups/group_metrics.h"
#include "groups/lag_service.h"
#include "produce/produce_queue.h"
#include "produce/producer_ids.h"
#include "produce/record_reader.h"
#include "requests/authentication.h"
#include "requests/clients.h"
#include "requests/quotas.h"
#include "transactions/transactions.h"

namespace esc::broker {

// The components that the callback of a call may name (call.h). The link fails if a callback names another
// one.
#define ESC_COMPONENT(Component, expression)                    \
  template <>                                                   \
  struct Broker::Find<Component> {                              \
    static Component& in(Broker& broker) { return expression; } \
  };                                                            \
  template Component& component_of<Component>(Broker&)

template <class Component>
Component& component_of(Broker& broker) {
  return Broker::Find<Component>::in(broker);
}

ESC_COMPONENT(Broker, broker);
ESC_COMPONENT(CoreContext, broker.context_);
ESC_COMPONENT(Router, broker.context_.router());
ESC_COMPONENT(ConnectionMover, broker.clients_->mover());
ESC_COMPONENT(AuditTopic, *broker.audit_topic_);
ESC_COMPONENT(Canaries, *broker.canaries_);
ESC_COMPONENT(CatalogWaiters, *broker.catalog_waiters_);
ESC_COMPONENT(Clients, *broker.clients_);
ESC_COMPONENT(ControllerClient, *broker.controller_client_);
ESC_COMPONENT(Coordinators, *broker.coordinators_);
ESC_COMPONENT(Fetches, *broker.fetches_);
ESC_COMPONENT(MetadataReceiver, *broker.metadata_receiver_);
ESC_COMPONENT(ProduceQueue, *broker.produce_queue_);
ESC_COMPONENT(Quotas, *broker.quotas_);
ESC_COMPONENT(RecordReader, *broker.record_reader_);
ESC_COMPONENT(ReportExchange, *broker.report_exchange_);
ESC_COMPONENT(ServiceRouter, *broker.service_router_);
ESC_COMPONENT(Transactions, *broker.transactions_);
#undef ESC_COMPONENT

Broker::Broker(io::Env env, obs::LogSource log, obs::Scope& metrics, const BrokerOptions& options,
               Router& router)
    : context_(env, log, metrics, options, router),
      service_router_(std::make_unique<ServiceRouter>(context_, std::bind_front(&Broker::serve, this))),
      quotas_(std::make_unique<Quotas>(context_)),
      request_manager_(context_, *quotas_, *this, &handle_request),
      authenticator_(std::make_unique<Authenticator>(context_)),
      committed_catalog_(std::make_unique<controller::CommittedCatalog>()),
      coordinators_(std::make_unique<Coordinators>(context_, rpc())),
      transactions_(std::make_unique<Transactions>(context_, rpc(), metrics)),
      catalog_waiters_(
          std::make_unique<CatalogWaiters>(context_, *service_router_, request_manager_, &run_handler)),
      leader_hints_(std::make_unique<LeaderHints>(context_, request_manager_)),
      canaries_(std::make_unique<Canaries>(context_)),
      produce_queue_(std::make_unique<ProduceQueue>(context_, request_manager_)),
      fetches_(std::make_unique<Fetches>(context_, request_manager_.response_pool())),
      producer_ids_(std::make_unique<ProducerIds>(rpc())),
      record_reader_(std::make_unique<RecordReader>(context_)),
      replica_watch_(std::make_unique<ReplicaWatch>(context_)),
      core_reporter_(std::make_unique<CoreReporter>(context_, *replica_watch_)),
      group_metrics_(std::make_unique<GroupMetrics>(context_, rpc(), *coordinators_, *replica_watch_,
                                                    request_manager_.response_pool(), metrics)),
      fetch_sessions_(std::make_unique<FetchSessions>(context_, metrics)),
      produce_path_(std::make_unique<ProducePath>(
          ProducePath{context_, request_manager_, *quotas_, *record_reader_, *leader_hints_})),
      clients_(std::make_unique<Clients>(ConnectionServices{context_, request_manager_, *authenticator_,
                                                            *quotas_, *fetch_sessions_, *produce_path_})),
      metadata_receiver_(std::make_unique<MetadataReceiver>(context_, *clients_)),
      placement_checks_(std::make_unique<PlacementChecks>(context_, rpc())),
      lag_service_(std::make_unique<LagService>(context_, rpc(), request_manager_.response_pool())),
      audit_topic_(std::make_unique<AuditTopic>(context_, rpc())),
      limit_survey_(std::make_unique<LimitSurvey>(context_, *clients_, *coordinators_, *transactions_)) {
  if (!context_.is_controller_core()) return;
  report_exchange_ = std::make_unique<ReportExchange>(context_, *service_router_);
  catalog_source_ = std::make_unique<CatalogSource>(context_, rpc(), report_exchange_->reports());
  catalog_server_ = std::make_unique<CatalogServer>(context_, rpc());
  catalog_follower_ = std::make_unique<CatalogFollower>(context_, *catalog_source_, *catalog_server_);
  controller_client_ = std::make_unique<ControllerClient>(context_, *service_router_, *catalog_follower_);
  node_liveness_ = std::make_unique<NodeLiveness>(context_, *service_router_);
}

Broker::~Broker() = default;

peer::Rpc& Broker::rpc() {
  return service_router_->rpc();
}

controller::BalanceStatus Broker::balance_status() const {
  return controller_ == nullptr ? controller::BalanceStatus() : controller_->balance_status();
}

std::vector<std::string> Broker::policy_differences() const {
  return controller_ == nullptr ? std::vector<std::string>() : controller_->policy_differences();
}

const catalog::NodeReport* Broker::report_of(NodeId node) const {
  return report_exchange_->reports().of(node);
}

const NodeReports& Broker::node_reports() const {
  return report_exchange_->reports();
}

void Broker::set_controller(std::unique_ptr<controller::Controller> local) {
  catalog_source_->set_controller(local.get());
  controller_client_->set_controller(local.get());
  controller_ = std::move(local);
}

void Broker::add_group(replica::RaftGroup& group) {
  context_.add_group(group);
  if (group.id() == catalog::kCatalogGroup) {
    set_controller(std::make_unique<controller::Controller>(
        controller_host(context_, *service_router_, *report_exchange_), group, *committed_catalog_));
  }
  metadata_receiver_->on_group_added(group);
}

bool Broker::may_remove_group(RaftGroupId id) {
  return id != catalog::kCatalogGroup || (controller_->idle() && !controller_client_->needs_controller());
}

void Broker::remove_group(const replica::RaftGroup& group) {
  if (group.id() == catalog::kCatalogGroup) set_controller(nullptr);
  // A coordinator that has just been deposed must fail its requests while it is still polled.
  coordinators_->do_work(context_.env().clock.now());
  transactions_->do_work(context_.env().clock.now());
  context_.remove_group(group.id());
  replica_watch_->forget(group.id());
  announce_leader(group.id(), NodeId(0), group.term());
  notify_every_core(context_.router(), [id = group.id()](CoreContext& target) {
    target.router().group_table().close_replica(id, target.env().clock.now());
  });
}

void Broker::forget_group(RaftGroupId id) {
  if (id == catalog::kCatalogGroup) committed_catalog_ = std::make_unique<controller::CommittedCatalog>();
  coordinators_->forget(id);
  transactions_->forget(id);
  group_metrics_->forget(id);
}

void Broker::use_node_links(peer::NodeLinks& links) {
  service_router_->use_node_links(links);
}

void Broker::adopt(io::AcceptedSocket socket) {
  clients_->adopt(socket);
}

std::size_t Broker::connection_count() const {
  return clients_->count();
}

void Broker::close_all() {
  clients_->close_all();
}

void Broker::begin_shutdown() {
  context_.begin_shutdown();
  rpc().shutdown();
  coordinators_->begin_shutdown();
  transactions_->begin_shutdown();
  clients_->hurry();
}

// The follower runs first, so that the controller validates requests with the newest dynamic settings.
std::uint32_t Broker::do_controller_work(Nanos now) {
  CatalogFollower& follower = *catalog_follower_;
  if (follower.started()) catalog_source_->do_work(now);
  std::uint32_t work = follower.do_work(now);
  if (follower.started()) {
    work += catalog_server_->do_work(now, follower.term());
    node_liveness_->do_work(now);
    report_exchange_->do_work(now, follower.term());
  }
  if (controller_ != nullptr) {
    work += controller_->do_work(
        now, {.started = follower.started(), .applied = follower.applied(), .level = follower.level()});
  }
  return work + controller_client_->do_work(now);
}

std::uint32_t Broker::do_work(Nanos now) {
  request_manager_.begin_iteration(now);
  if (replica_watch_->do_work(now)) core_reporter_->hurry();
  core_reporter_->do_work(now);
  std::uint32_t work = catalog_follower_ == nullptr ? 0 : do_controller_work(now);
  work += metadata_receiver_->do_work() + coordinators_->do_work(now) + producer_ids_->do_work(now);
  group_metrics_->do_work(now);
  limit_survey_->do_work(now);
  placement_checks_->do_work(now);
  work += fetches_->do_work();
  clients_->close_outdated_sessions();  // before requests that waited for the catalog resume
  work += catalog_waiters_->do_work(now) + produce_queue_->do_work() + leader_hints_->do_work(now);
  work += request_manager_.do_work(now);
  clients_->do_work(now);
  context_.denials().do_work(now);
  context_.omissions().do_work(now);
  context_.audit().do_work(now);
  audit_topic_->do_work(now);
  work += canaries_->do_work(now);
  // Transactions run last, to batch this iteration's messages.
  return work + transactions_->do_work(now);
}

}  // namespace esc::broker
