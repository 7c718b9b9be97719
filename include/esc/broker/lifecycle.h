// What a core asks of its broker when the node begins to serve, and when it ends. Threading: on the broker's
// core.
#pragma once

#include <optional>

#include "esc/broker/broker.h"

namespace esc::broker {

// Tells every core the port that clients reach us on, unless one is configured.
void announce_port(Broker& broker, std::uint16_t port);

// After begin_shutdown: all requests are answered, and clients can find who leads now what this node led.
[[nodiscard]] bool drained(Broker& broker, Nanos now);

// On the core of group 0, once every core is up. A single node waits until it leads its groups; a node of a
// cluster starts at once.
[[nodiscard]] bool controller_may_start(Broker& broker);
void start_controller(Broker& broker);
// On the core of group 0, before each turn of the broker: the groups of the cluster, when this node has
// opened others. They are opened at the next start. `at_once`: the node has not caught up since its start,
// and leads nothing, or it cannot do without them; it begins again.
struct OtherRaftGroups {
  replica::RaftGroupCount count;
  bool at_once = false;
};
[[nodiscard]] std::optional<OtherRaftGroups> other_groups(Broker& broker);
// The node may listen: its cores have the cluster view and, in a cluster, every group has a leader or the
// others have had their time (a node without a quorum still answers Metadata).
[[nodiscard]] bool controller_ready(Broker& broker, Nanos now);
// Clients that come here are served, or are told by whom: some group has a leader.
[[nodiscard]] bool serves(const Broker& broker);
// Somebody can log in. Nothing: this node has not learned yet what the cluster knows.
[[nodiscard]] std::optional<bool> has_users(const Broker& broker);

}  // namespace esc::broker
