// Checks that the node's configured addresses belong to this machine, and selects the addresses to bind.
#pragma once

#include <string>

#include "esc/app/config.h"

namespace esc::app {

// Fails if the node's own peer address in cluster.nodes belongs to another machine, most often because a file
// was copied and node.id was not changed. May wait for name servers.
[[nodiscard]] Status check_own_machine(const Config& config);

// Fails if a listener's host name does not resolve to this machine, possibly because DNS is not updated yet.
// If the configuration looks copied from another node and `has_data` is false, a name of another machine
// passes this check and is left to check_own_machine().
[[nodiscard]] Status check_own_names(const Config& config, bool has_data);

// Fails if an address is not local, or if a port is configured twice or used by another process. If
// `node_runs` is true, ports in use are assumed to belong to the running node.
[[nodiscard]] Status check_ports(const Config& config, bool node_runs);

// Returns the address to bind for `host`. Debian maps a machine's own name to 127.0.1.1 in /etc/hosts, which
// other machines cannot reach. For such a name, the node listens on all addresses.
[[nodiscard]] std::string listening_host(const std::string& host);

}  // namespace esc::app
