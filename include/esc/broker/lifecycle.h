// Functions that a core calls on its broker during node startup and shutdown. The catalog is the cluster
// metadata, which Raft group 0 replicates.
//
// Threading: the broker's core.
#pragma once

#include <optional>

#include "esc/base/units.h"
#include "esc/catalog/catalog.h"

namespace esc::broker {

class Broker;

// Sets `port` as the advertised port on every core, unless the configuration specifies an advertised port.
void announce_port(Broker& broker, std::uint16_t port);

// Returns true when all requests have completed after Broker::begin_shutdown(), and clients can find the new
// leaders of the Raft groups that this node led.
[[nodiscard]] bool drained(Broker& broker, Nanos now);

// Returns true if start_controller() may be called. A single node must first lead its Raft groups, whereas a
// cluster member can start immediately. Call it on the core of Raft group 0 after all cores have started.
[[nodiscard]] bool controller_may_start(Broker& broker);
void start_controller(Broker& broker);
// Gives the node its saved layout. Call it before start_controller(), and this function and the next three
// only on the controller's core.
void restore_layout(Broker& broker, catalog::Layout layout);
// Returns the newest committed catalog on this node, which may be ahead of the cores' copies.
[[nodiscard]] const catalog::Catalog& committed_catalog(Broker& broker);
// Returns true if the node must restart, because Raft group 0 was forced to continue without the catalog that
// the node has in memory.
[[nodiscard]] bool catalog_is_abandoned(Broker& broker);
// Returns the median of the nodes' wall clocks as an offset from the monotonic clock, or nullopt if too few
// nodes have reported.
[[nodiscard]] std::optional<WallMs> reported_clock(Broker& broker);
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
