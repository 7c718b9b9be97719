// Derives the authentication settings from the configuration: the policy of each listener, and the internal
// users with which the nodes' HTTP services authenticate to the brokers.
#pragma once

#include <string>
#include <vector>

#include "esc/app/config.h"
#include "esc/broker/options.h"

namespace esc::app {

// Returns the policies indexed by ListenerId, in the order kafka.listen, kafka.listeners, admin socket.
[[nodiscard]] std::vector<broker::ListenerRules> listener_rules(const Config& config);
// Returns the certificate-to-principal mappings indexed by ListenerId, with the defaults from [tls] applied.
[[nodiscard]] std::vector<broker::PrincipalMapping> principal_mappings(const Config& config);

// Returns the Kafka and HTTP addresses that remote clients can use without authentication or ACL checks.
[[nodiscard]] std::vector<std::string> open_addresses(const Config& config);

// Returns the secret with which the node's HTTP services authenticate. This is the cluster secret. A single
// node has none and gets a random secret, which it keeps until the process exits.
[[nodiscard]] std::string secret_of_services(const Config& config);

// Returns an internal administrator for each secret. `previous` may be empty.
[[nodiscard]] std::vector<catalog::User> node_users(const std::string& secret, const std::string& previous);

}  // namespace esc::app
