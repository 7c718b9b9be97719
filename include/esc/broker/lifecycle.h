// Functions that a core calls on its broker during node startup and shutdown. The catalog is the cluster
// metadata, which Raft group 0 replicates.
//
// Threading: the broker's core.
#pragma once

#include <optional>

#include "esc/broker/broker.h"

namespace esc::broker {

// Sets `port` as the advertised port on every core, unless the configuration specifies an advertised port.
void announce_port(Broker& broker, std::uint16_t port);

// Returns true when all requests have completed after Broker::begin_shutdown(), and clients can find the new
// leaders of the Raft groups that this node led.
[[nodiscard]] bool drained(Broker& broker, Nanos now);

// Returns true if start_controller() may be called. A single node must first lead its Raft groups, whereas a
// cluster member can start immediately. Call it on the core of Raft group 0 after all cores have started.
[[nodiscard]] bool controller_may_start(Broker& broker);
void start_controller(Broker& broker);
// The number of Raft groups that the cluster has, when this node has opened a different number.
//
// The node normally opens the missing Raft groups at its next start. `at_once` requests an immediate restart
// in two cases. Either the missing Raft groups already hold partitions, or the node has not caught up since
// startup. In the second case the node leads no Raft group, so the restart interrupts no leader.
struct OtherRaftGroups {
  replica::RaftGroupCount count;
  bool at_once = false;
};
// Returns the cluster's Raft group count, or nullopt if this node has nothing to change. Call it on the core
// of Raft group 0 before each Broker::do_work().
[[nodiscard]] std::optional<OtherRaftGroups> other_groups(Broker& broker);
// Returns true when the node may open its listeners. All cores must have received the catalog. A cluster
// member also waits until its catalog is current and every Raft group has a leader. That wait has a timeout,
// so that a node without a quorum eventually opens its listeners and responds to Metadata.
[[nodiscard]] bool controller_ready(Broker& broker, Nanos now);
// Returns true if the node can serve or redirect clients, which requires a current catalog and at least one
// Raft group with a known leader.
[[nodiscard]] bool serves(const Broker& broker);
// Returns whether the catalog has any users, or nullopt if this node has not caught up yet.
[[nodiscard]] std::optional<bool> has_users(const Broker& broker);

}  // namespace esc::broker
