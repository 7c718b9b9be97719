// What every part of a core's broker may know: who and where it is, what surrounds it, and how the cluster
// looks from here. It knows no part: whoever has only this reaches nobody else on the core.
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
  // Of lines about clients, who may do the same a thousand times.
  [[nodiscard]] obs::LogLimiter& client_limiter() { return client_limiter_; }
  [[nodiscard]] Denials& denials() { return denials_; }
  // In observe mode, the missing permissions that would only shorten a response. One list can add thousands,
  // so they have their own table.
  [[nodiscard]] Denials& omissions() { return omissions_; }
  [[nodiscard]] BrokerMetrics& metrics() { return metrics_; }
  [[nodiscard]] Limits& limits() { return limits_; }
  [[nodiscard]] Audit& audit() { return audit_; }
  [[nodiscard]] Router& router() { return router_; }
  [[nodiscard]] const Router& router() const { return router_; }

  // Some change while the node runs, see node_settings.h...
  [[nodiscard]] const BrokerOptions& options() const { return options_; }
  // ...which the file knows nothing of.
  [[nodiscard]] const BrokerOptions& file_options() const { return file_options_; }
  // The cluster view has other settings of nodes. False: topics have the same defaults as before.
  bool adopt_settings();
  void set_advertised_port(std::uint16_t port);

  [[nodiscard]] ClusterView& cluster() { return cluster_; }
  [[nodiscard]] const ClusterView& cluster() const { return cluster_; }
  // How many nodes hold each partition: all of them.
  [[nodiscard]] std::size_t replication_factor() const { return cluster_.nodes().size(); }
  // This core's view of the topics is as new as the cluster's, or not; its groups are told.
  void set_catalog_current(bool current);

  // Whether the audit goes into the topic kAuditTopic. Then, and only then, that one is the nodes' own:
  // without it a topic of that name is as any other.
  [[nodiscard]] bool has_audit_topic() const {
    return options_.audit_topic && cluster_.level() >= FeatureLevel(3);
  }

  // Whether users or rules decide here what clients may do.
  [[nodiscard]] bool is_secured() const;
  // Whether this core may go by them: they are as the cluster's, or were seconds ago. See
  // src/broker/admin/authorization_lease.h. Always where they decide nothing.
  [[nodiscard]] bool knows_authorization() const {
    return !is_secured() || env_.clock.since_boot() < authorization_known_until_;
  }
  void set_authorization_known_until(Nanos until) { authorization_known_until_ = until; }

  // Null when another core has it.
  [[nodiscard]] replica::RaftGroup* group(RaftGroupId id) { return groups_[id.value()]; }
  [[nodiscard]] const replica::RaftGroup* group(RaftGroupId id) const { return groups_[id.value()]; }
  void add_group(replica::RaftGroup& group);

  [[nodiscard]] Nanos started_at() const { return started_at_; }
  // Nothing new begins.
  [[nodiscard]] bool shutting_down() const { return shutdown_at_ != 0; }
  [[nodiscard]] Nanos shutdown_at() const { return shutdown_at_; }
  void begin_shutdown() { shutdown_at_ = env_.clock.now(); }

 private:
  io::Env env_;
  obs::LogSource log_;
  obs::LogLimiter client_limiter_;
  BrokerMetrics metrics_;
  Denials denials_;
  Denials omissions_;
  Limits limits_;
  Audit audit_;
  Router& router_;
  const BrokerOptions file_options_;
  BrokerOptions options_;
  replica::Settings reported_settings_;  // in the log of the node
  ClusterView cluster_;
  std::vector<replica::RaftGroup*> groups_;  // by id
  const bool knows_clients_;                 // some listener needs a login, or takes certificates
  Nanos authorization_known_until_ = 0;
  const Nanos started_at_;
  Nanos shutdown_at_ = 0;  // 0: it is not
};

}  // namespace esc::broker
