#include "esc/broker/lifecycle.h"

#include "admin/controller.h"
#include "cluster/leader_hints.h"
#include "core/every_core.h"

namespace esc::broker {

namespace {

// A client that has just got an answer asks again a moment later, and is told who leads now. Without that it
// finds a closed connection, and some look for the next leader only when their metadata is old.
constexpr Nanos kLastRequests = 200 * kMillisecond;

bool is_single(const CoreContext& context) {
  return context.options().nodes.size() <= 1;
}

}  // namespace

bool drained(Broker& broker, Nanos now) {
  const bool heard = is_single(broker.context()) || now - broker.context().shutdown_at() >= kLastRequests;
  return heard && broker.request_manager().quiet() && broker.leader_hints().all_known(now);
}

void announce_port(Broker& broker, std::uint16_t port) {
  notify_every_core(broker.context().router(), [port](Broker& target) {
    if (target.context().options().advertised_port == 0) target.context().set_advertised_port(port);
  });
}

namespace {

// How long a node of a cluster waits for leaders before it serves all the same.
constexpr Nanos kFirstLeaderTimeout = 1500 * kMillisecond;

// Of those that came later the ones without partitions may not have begun.
bool every_group_led(const CoreContext& context) {
  const RaftGroupId used = context.cluster().catalog().groups_used();
  for (RaftGroupId id(0); id < RaftGroupId(context.options().first_groups()) || id < used; ++id) {
    if (context.cluster().group(id).leader == NodeId(0)) return false;
  }
  return true;
}

}  // namespace

// With the level of a log that is new the first client finds all that this release can do.
bool controller_may_start(Broker& broker) {
  return !is_single(broker.context()) ||
         (every_group_led(broker.context()) && !broker.controller().upgrade().new_log_waits());
}

void start_controller(Broker& broker) {
  broker.controller().start();
}

std::optional<OtherRaftGroups> other_groups(Broker& broker) {
  return broker.controller().other_groups();
}

std::optional<bool> has_users(const Broker& broker) {
  const ClusterView& cluster = broker.context().cluster();
  if (!cluster.current()) return std::nullopt;
  return !cluster.catalog().users().empty();
}

bool controller_ready(Broker& broker, Nanos now) {
  Controller& controller = broker.controller();
  if (!controller.ready()) return false;
  const bool settled = every_group_led(broker.context()) && broker.context().cluster().current() &&
                       !controller.upgrade().new_log_waits();
  return is_single(broker.context()) || settled || now - controller.started_at() >= kFirstLeaderTimeout;
}

}  // namespace esc::broker
