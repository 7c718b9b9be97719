// The state that all broker components on one core share, including the I/O environment, options, metrics,
// cluster view and Raft groups. It has no references to the components, so one component cannot reach another
// through it.
//
// Threading: one core.
#pragma once

#include <cstdint>
#include <vector>

#include "esc/broker/audit.h"
#include "esc/broker/call.h"
#include "esc/broker/cluster_view.h"
#include "esc/broker/denials.h"
#include "esc/broker/limits.h"
#include "esc/broker/metrics.h"
#include "esc/broker/options.h"
#include "esc/io/env.h"
#include "esc/obs/log.h"
#include "esc/replica/raft_group.h"

namespace esc::broker {

class CoreContext {
 public:
  CoreContext(io::Env env, obs::LogSource log, obs::Scope& metrics, const BrokerOptions& options,
              Router& router);
  CoreContext(const CoreContext&) = delete;
  CoreContext& operator=(const CoreContext&) = delete;

  [[nodiscard]] io::Env& env() { return env_; }
  [[nodiscard]] obs::LogSource& log() { return log_; }
  // Returns the rate limiter for server log messages that clients can trigger.
  [[nodiscard]] obs::LogLimiter& client_limiter() { return client_limiter_; }
  [[nodiscard]] Denials& denials() { return denials_; }
  // Returns the table of resources that listings such as Metadata would hide from a client if ACLs were
  // enforced. The table is filled when kafka.authorization is "observe". It is separate from denials(),
  // because one listing can add thousands of entries, which would evict the denials.
  [[nodiscard]] Denials& omissions() { return omissions_; }
  [[nodiscard]] BrokerMetrics& metrics() { return metrics_; }
  [[nodiscard]] Limits& limits() { return limits_; }
  [[nodiscard]] Audit& audit() { return audit_; }
  [[nodiscard]] Router& router() { return router_; }
  [[nodiscard]] const Router& router() const { return router_; }

  // Returns the effective options, including dynamic settings (see node_settings.h).
  [[nodiscard]] const BrokerOptions& options() const { return options_; }
  // Returns the options without dynamic settings, but with the cluster's base values (esc/catalog/policy.h).
  [[nodiscard]] const BrokerOptions& static_options() const { return static_options_; }
  // Returns the values of this node's configuration file (settings::file_values()).
  [[nodiscard]] const catalog::Settings& file_values() const { return file_values_; }
  // Applies the base values and the dynamic settings in the cluster view to options(). Returns true if the
  // topic defaults changed.
  bool adopt_settings();
  // Counts the calls of adopt_settings().
  [[nodiscard]] std::uint64_t settings_version() const { return settings_version_; }
  // Returns true if options() is recent enough to let offsets and transactional ids expire.
  [[nodiscard]] bool may_expire() const {
    return settings_version_ > 0 && (options_.nodes.size() <= 1 || env_.clock.since_boot() < lease_until());
  }
  void set_advertised_port(std::uint16_t port);

  [[nodiscard]] ClusterView& cluster() { return cluster_; }
  [[nodiscard]] const ClusterView& cluster() const { return cluster_; }
  // Returns the highest replication factor that a new topic can get.
  [[nodiscard]] std::size_t replication_factor() const;
  // These five update the replica::CatalogState of the core's Raft groups.
  void set_level(FeatureLevel level);
  void set_catalog_current(bool current);
  void set_catalog_fence(Fence fence);
  void set_lease_until(Nanos until);
  void set_node_states(const std::vector<replica::CatalogState::Node>& nodes);
  // Returns true if audit entries are written to kAuditTopic. Only then is that topic protected from clients.
  // Otherwise a topic with that name is an ordinary topic.
  [[nodiscard]] bool has_audit_topic() const { return audit_.has_topic(); }

  // Returns true if this node needs up-to-date users and ACLs to serve clients.
  [[nodiscard]] bool is_secured() const;
  // Returns true if this core may rely on its copy of the users and ACLs. If is_secured() is true, the node
  // needs an unexpired lease for this. A lease is a time-limited confirmation that the copy is up to date
  // (include/esc/controller/catalog_lease.h).
  [[nodiscard]] bool knows_authorization() const {
    return !is_secured() || env_.clock.since_boot() < lease_until();
  }
  [[nodiscard]] Nanos lease_until() const { return catalog_state_.lease_until; }

  [[nodiscard]] bool is_controller_core() const { return router_.self() == kControllerCore; }
  // Returns the Raft groups of this core, sorted by id.
  [[nodiscard]] const std::vector<replica::RaftGroup*>& local_groups() const { return local_groups_; }
  void add_group(replica::RaftGroup& group);
  void remove_group(RaftGroupId id);
  // Must run on all cores before any core adds one of the new Raft groups.
  void raise_group_count(catalog::RaftGroupCount count);

  // Returns the time for which the core has polled without finding work.
  [[nodiscard]] Nanos idle_spin() const { return idle_spin_; }
  void add_idle_spin(Nanos time) { idle_spin_ += time; }

  [[nodiscard]] Nanos started_at() const { return started_at_; }
  // Returns true after begin_shutdown(). Components must then start no new work.
  [[nodiscard]] bool shutting_down() const { return shutdown_at_ != 0; }
  [[nodiscard]] Nanos shutdown_at() const { return shutdown_at_; }
  void begin_shutdown() { shutdown_at_ = env_.clock.now(); }

 private:
  void inform(replica::RaftGroup& group) const;
  void inform_groups();

  io::Env env_;
  obs::LogSource log_;
  obs::LogLimiter client_limiter_;
  BrokerMetrics metrics_;
  Denials denials_;
  Denials omissions_;
  Limits limits_;
  Audit audit_;
  Router& router_;
  const catalog::NodeOptions file_options_;
  const catalog::Settings file_values_;
  BrokerOptions static_options_;
  BrokerOptions options_;
  std::uint64_t settings_version_ = 0;
  catalog::Settings reported_settings_;  // the dynamic settings already written to the server log
  catalog::Settings reported_base_;      // the same for the base values
  ClusterView cluster_;
  std::vector<replica::RaftGroup*> local_groups_;
  const bool knows_clients_;  // True if a listener requires authentication or accepts client certificates.
  replica::CatalogState catalog_state_{.fence = Fence(0), .lease_until = 0};
  Nanos idle_spin_ = 0;
  const Nanos started_at_;
  Nanos shutdown_at_ = 0;  // 0 until shutdown begins
};

}  // namespace esc::broker
