// What this node's brokers know of logins beside the users of the cluster: the rules of each listener, and as
// whom the nodes' own HTTP services come.
#pragma once

#include <string>
#include <vector>

#include "esc/app/config.h"
#include "esc/broker/options.h"

namespace esc::app {

// By ListenerId: kafka.listen, kafka.listeners, the node's own socket.
[[nodiscard]] std::vector<broker::ListenerRules> listener_rules(const Config& config);
// By ListenerId, with the defaults from [tls].
[[nodiscard]] std::vector<broker::PrincipalMapping> principal_mappings(const Config& config);

// Where clients of other machines come in without a login, by Kafka's protocol or by HTTP, and no ACL
// limits them.
[[nodiscard]] std::vector<std::string> open_addresses(const Config& config);

// What the node's own HTTP services prove who they are by: the secret of the cluster. A single node has
// none, and gets a random one for as long as the process lives.
[[nodiscard]] std::string secret_of_services(const Config& config);

// Those who know one of these secrets. The second may be empty.
[[nodiscard]] std::vector<replica::User> node_users(const std::string& secret, const std::string& previous);

}  // namespace esc::app
