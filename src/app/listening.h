// Whether this machine is the one that the configuration means, and where its node listens.
#pragma once

#include <string>

#include "esc/app/config.h"

namespace esc::app {

// Fails if the node's own peer address in cluster.nodes belongs to another machine, most often because a file
// was copied and node.id was not changed. May wait for name servers.
[[nodiscard]] Status check_own_machine(const Config& config);

// Fails if a name on which the node listens does not resolve to this machine. DNS may only be late. A name of
// another machine does not count as late if the configuration looks copied, unless `has_data`.
[[nodiscard]] Status check_own_names(const Config& config, bool has_data);

// Fails if an address is not this machine's, or if a port is used twice or by another process. If
// `node_runs`, the ports that are in use are taken to be its own.
[[nodiscard]] Status check_ports(const Config& config, bool node_runs);

// The address to listen on for clients and nodes that use this name. Debian gives a machine's own name a
// loopback address (127.0.1.1 in /etc/hosts), where nobody else arrives: such a node listens on every
// address.
[[nodiscard]] std::string listening_host(const std::string& host);

}  // namespace esc::app
