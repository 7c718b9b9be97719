#include "esc/broker/lifecycle.h"

#include "admin/catalog_follower.h"
#include "admin/catalog_source.h"
#include "cluster/leader_hints.h"
#include "cluster/redirect.h"
#include "core/every_core.h"
#include "esc/broker/broker.h"
#include "esc/controller/controller.h"
#include "requests/clients.h"

namespace esc::broker {

namespace {

// A grace period at shutdown, in which active clients send one more request and learn the new leader. After a
// closed connection, some clients look for the leader only when their metadata expires.
constexpr Nanos kLastRequests = 200 * kMillisecond;

bool is_single(const CoreContext& context) {
  return context.options().nodes.size() <= 1;
}

}  // namespace

bool drained(Broker& broker, Nanos now) {
  const bool heard = is_single(broker.context()) || now - broker.context().shutdown_at() >= kLastRequests;
  return heard && broker.request_manager().quiet() && broker.clients().mover().idle() &&
         broker.leader_hints().all_known(now);
}

void announce_port(Broker& broker, std::uint16_t port) {
  notify_every_core(broker.context().router(), [port](CoreContext& target) {
    if (target.options().advertised_port == 0) target.set_advertised_port(port);
  });
}

namespace {

// How long a cluster member waits for leaders at startup before it accepts clients anyway.
constexpr Nanos kFirstLeaderTimeout = 1500 * kMillisecond;

// Ignores Raft groups that were added after bootstrap and have no partitions, because they may not have
// started.
bool every_group_led(const CoreContext& context) {
  const RaftGroupId used = context.cluster().catalog().groups_used();
  for (RaftGroupId id(0); id < RaftGroupId(context.options().first_groups()) || id < used; ++id) {
    if (context.cluster().group(id).leader == NodeId(0)) return false;
  }
  return true;
}

bool has_stored_own_file(const CoreContext& context) {
  const catalog::FileValues& files = context.cluster().catalog().policy().files;
  const auto own = files.find(context.options().node);
  return context.cluster().level() < kLevelOfPolicy ||
         (own != files.end() && own->second == context.file_values());
}

bool initial_level_pending(const Broker& broker) {
  return broker.controller() != nullptr && broker.controller()->initial_level_pending();
}

}  // namespace

// A new single node sets its feature level first, so that the first client sees all features.
bool controller_may_start(Broker& broker) {
  return !is_single(broker.context()) ||
         (every_group_led(broker.context()) && !initial_level_pending(broker));
}

void start_controller(Broker& broker) {
  broker.catalog_follower().start();
}

const catalog::Catalog& committed_catalog(Broker& broker) {
  return broker.catalog_source().newest();
}

void restore_layout(Broker& broker, catalog::Layout layout) {
  broker.catalog_source().restore(std::move(layout));
}

bool catalog_is_abandoned(Broker& broker) {
  return broker.catalog_source().abandoned();
}

std::optional<WallMs> reported_clock(Broker& broker) {
  const io::Clock& clock = broker.context().env().clock;
  return broker.node_reports().median_clock(clock.wall_ms() - clock.now() / kMillisecond,
                                            broker.context().cluster().nodes().size());
}

bool serves(const Broker& broker) {
  const ClusterView& cluster = broker.context().cluster();
  return cluster.current() && knows_a_leader(cluster);
}

std::optional<bool> has_users(const Broker& broker) {
  const ClusterView& cluster = broker.context().cluster();
  if (!cluster.current()) return std::nullopt;
  return !cluster.catalog().users().empty();
}

bool controller_ready(Broker& broker, Nanos now) {
  const CatalogFollower& follower = broker.catalog_follower();
  if (!follower.ready()) return false;
  const bool settled = every_group_led(broker.context()) && broker.context().cluster().current() &&
                       !initial_level_pending(broker);
  return (is_single(broker.context()) ? has_stored_own_file(broker.context()) : settled) ||
         now - follower.started_at() >= kFirstLeaderTimeout;
}

}  // namespace esc::broker
