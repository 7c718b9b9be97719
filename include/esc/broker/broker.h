// Broker serves the Kafka protocol on one core. It owns the shared state (CoreContext), the client requests
// (RequestManager) and the other components, and polls them in each event loop iteration. API handlers
// reach the components through its accessors. The components do not include this header.
//
// Threading: one core. Other cores reach it only through a Call (call.h).
#pragma once

#include <memory>
#include <vector>

#include "esc/broker/core_context.h"
#include "esc/broker/request_manager.h"
#include "esc/peer/rpc.h"
#include "esc/replica/raft_group_observer.h"

namespace esc::catalog {
struct NodeReport;
}

namespace esc::controller {
struct BalanceStatus;
class CommittedCatalog;
class Controller;
}  // namespace esc::controller

namespace esc::peer {
class NodeLinks;
}

namespace esc::broker {

class AuditTopic;
class Canaries;
class CatalogFollower;
class CatalogServer;
class CatalogSource;
class Clients;
class ControllerClient;
class Coordinators;
class CoreReporter;
class Fetches;
class FetchSessions;
class GroupMetrics;
class CatalogWaiters;
class LagService;
class LeaderHints;
class LimitSurvey;
class Authenticator;
class MetadataReceiver;
class NodeLiveness;
class NodeReports;
class PlacementChecks;
class ProduceQueue;
class ProducerIds;
class Quotas;
class RecordReader;
class ReplicaWatch;
class ReportExchange;
class ServiceRouter;
class Transactions;
struct ProducePath;

class Broker final : public replica::RaftGroupObserver {
 public:
  Broker(io::Env env, obs::LogSource log, obs::Scope& metrics, const BrokerOptions& options, Router& router);
  ~Broker() override;
  Broker(const Broker&) = delete;
  Broker& operator=(const Broker&) = delete;

  // --- called by the event loop of the core ----------------------------------------------------------
  void add_group(replica::RaftGroup& group);
  // Returns false while the broker still needs an obsolete replica.
  [[nodiscard]] bool may_remove_group(RaftGroupId id);
  // Stops passing work to a replica that has begun to close.
  void remove_group(const replica::RaftGroup& group);
  // Drops the state of a removed replica. Call it when the replica is destroyed, which must wait until
  // Router::uses_replica() is false.
  void forget_group(RaftGroupId id);
  void use_node_links(peer::NodeLinks& links);  // only on the controller's core
  void adopt(io::AcceptedSocket socket);        // takes over a client connection
  std::uint32_t do_work(Nanos now);
  // Stops starting new work, and responds immediately to waiting Fetch requests.
  void begin_shutdown();
  void close_all();
  [[nodiscard]] std::size_t connection_count() const;

  // --- replica::RaftGroupObserver, implemented in raft_callbacks.cpp ---------------------------------
  [[nodiscard]] replica::ReplicatedState replicated_state(RaftGroupId group) override;
  void on_partition(RaftGroupId group, replica::Partition& partition) override;
  void on_catalog_fence() override;
  void on_leading(RaftGroupId group, Term term) override;
  void on_leader_changed(RaftGroupId group, NodeId leader, Term term) override;
  void on_service(RaftGroupId group, NodeId from, peer::Service service, ByteView payload) override;

  // --- components ------------------------------------------------------------------------------------
  [[nodiscard]] CoreContext& context() { return context_; }
  [[nodiscard]] const CoreContext& context() const { return context_; }
  [[nodiscard]] RequestManager& request_manager() { return request_manager_; }
  [[nodiscard]] Clients& clients() { return *clients_; }
  [[nodiscard]] Authenticator& authenticator() { return *authenticator_; }
  [[nodiscard]] Quotas& quotas() { return *quotas_; }
  [[nodiscard]] peer::Rpc& rpc();
  // The result is empty unless this core runs the controller and the node leads Raft group 0.
  [[nodiscard]] controller::BalanceStatus balance_status() const;
  [[nodiscard]] std::vector<std::string> policy_differences() const;  // empty except on the controller
  // Only the controller's core may use these five.
  [[nodiscard]] const controller::Controller* controller() const { return controller_.get(); }  // may be null
  [[nodiscard]] CatalogSource& catalog_source() { return *catalog_source_; }
  [[nodiscard]] const NodeReports& node_reports() const;
  [[nodiscard]] CatalogFollower& catalog_follower() { return *catalog_follower_; }
  [[nodiscard]] const catalog::NodeReport* report_of(NodeId node) const;  // null if there is no current one
  [[nodiscard]] Coordinators& coordinators() { return *coordinators_; }
  [[nodiscard]] Transactions& transactions() { return *transactions_; }
  [[nodiscard]] CatalogWaiters& catalog_waiters() { return *catalog_waiters_; }
  [[nodiscard]] LeaderHints& leader_hints() { return *leader_hints_; }
  [[nodiscard]] const ProducePath& produce_path() const { return *produce_path_; }
  [[nodiscard]] ReplicaWatch& replica_watch() { return *replica_watch_; }
  [[nodiscard]] FetchSessions& fetch_sessions() { return *fetch_sessions_; }

 private:
  template <class Component>
  struct Find;
  template <class Component>
  friend Component& component_of(Broker& broker);

  // Publishes the leader of a Raft group to every core. `leader` is 0 if it is unknown. This node is
  // published as the leader only after it is ready to assign offsets.
  void announce_leader(RaftGroupId group, NodeId leader, Term term);
  // Passes a service request or notification to its handler (services.h).
  void serve(replica::RaftGroup* group, const peer::RpcCaller& caller, ByteView payload);
  void serve_replica(replica::RaftGroup& group, const peer::RpcCaller& caller, ByteView payload);
  void set_controller(std::unique_ptr<controller::Controller> local);
  std::uint32_t do_controller_work(Nanos now);

  CoreContext context_;
  std::unique_ptr<ServiceRouter> service_router_;
  std::unique_ptr<Quotas> quotas_;
  RequestManager request_manager_;
  std::unique_ptr<Authenticator> authenticator_;
  std::unique_ptr<controller::CommittedCatalog> committed_catalog_;
  // The next seven are null on other cores than the controller's.
  std::unique_ptr<ReportExchange> report_exchange_;
  std::unique_ptr<controller::Controller> controller_;  // also null without a replica of Raft group 0
  std::unique_ptr<CatalogSource> catalog_source_;
  std::unique_ptr<CatalogServer> catalog_server_;
  std::unique_ptr<CatalogFollower> catalog_follower_;
  std::unique_ptr<ControllerClient> controller_client_;
  std::unique_ptr<NodeLiveness> node_liveness_;
  std::unique_ptr<Coordinators> coordinators_;
  std::unique_ptr<Transactions> transactions_;
  std::unique_ptr<CatalogWaiters> catalog_waiters_;
  std::unique_ptr<LeaderHints> leader_hints_;
  // Writes the health check records. It must outlive `produce_queue_`, because that queue may point to calls
  // that `canaries_` owns.
  std::unique_ptr<Canaries> canaries_;
  std::unique_ptr<ProduceQueue> produce_queue_;
  std::unique_ptr<Fetches> fetches_;
  std::unique_ptr<ProducerIds> producer_ids_;
  std::unique_ptr<RecordReader> record_reader_;
  std::unique_ptr<ReplicaWatch> replica_watch_;
  std::unique_ptr<CoreReporter> core_reporter_;
  std::unique_ptr<GroupMetrics> group_metrics_;
  std::unique_ptr<FetchSessions> fetch_sessions_;
  std::unique_ptr<ProducePath> produce_path_;
  std::unique_ptr<Clients> clients_;
  std::unique_ptr<MetadataReceiver> metadata_receiver_;
  std::unique_ptr<PlacementChecks> placement_checks_;
  std::unique_ptr<LagService> lag_service_;
  std::unique_ptr<AuditTopic> audit_topic_;
  std::unique_ptr<LimitSurvey> limit_survey_;
};

}  // namespace esc::broker
