// Selects the address of a node to advertise to a client. The address belongs to the listener that the client
// connected to, so a TLS client is never directed to a plaintext port.
#pragma once

#include <optional>
#include <string_view>

#include "esc/base/node_record.h"
#include "esc/broker/request.h"

namespace esc::broker {

struct ClientAddress {
  std::string_view host;  // valid for the current event loop iteration
  std::uint16_t port = 0;
};

// Returns true if responses to this request advertise the addresses of the first listener (kafka.listen).
// This is the case if the request arrived on that listener or was forwarded by another node. It is also the
// case for the admin socket, which has no network address to advertise.
[[nodiscard]] bool uses_first_listener(const Request& request);

// Returns the node's advertised address for the request's listener, or nullopt if it has none.
[[nodiscard]] std::optional<ClientAddress> address_for(const Request& request, const NodeRecord& node);

}  // namespace esc::broker
