// Selects the address of a node to advertise to a client. The address belongs to the listener that the client
// connected to, so a TLS client is never directed to a plaintext port.
#pragma once

#include <optional>
#include <string_view>

#include "esc/broker/request.h"
#include "esc/replica/node_record.h"

namespace esc::broker {

struct ClientAddress {
  std::string_view host;  // valid for the current event loop iteration
  std::uint16_t port = 0;
};

// Returns true if the client receives the first listener's addresses. This applies to clients of that
// listener, to clients of the admin socket (which has no addresses) and to requests forwarded by another
// node.
[[nodiscard]] bool uses_first_listener(const Request& request);

// Returns the node's advertised address for the request's listener, or nullopt if it has none.
[[nodiscard]] std::optional<ClientAddress> address_for(const Request& request,
                                                       const replica::NodeRecord& node);

}  // namespace esc::broker
