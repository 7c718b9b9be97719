#include "client_address.h"

#include <algorithm>

#include "../requests/connection.h"
#include "esc/broker/broker.h"

namespace esc::broker {

bool uses_first_listener(const Request& request) {
  if (request.connection == nullptr) return true;
  const std::uint32_t listener = request.connection->listener().value();
  return listener == 0 || listener > request.broker->context().options().more_listeners.size();
}

std::optional<ClientAddress> address_for(const Request& request, const replica::NodeRecord& node) {
  if (uses_first_listener(request)) return ClientAddress{.host = node.host, .port = node.port};
  const std::vector<AdditionalListener>& listeners = request.broker->context().options().more_listeners;
  const AdditionalListener& own = listeners[request.connection->listener().value() - 1];
  const auto found = std::ranges::find(own.addresses, node.node, &AdditionalListener::Address::node);
  if (found == own.addresses.end()) return std::nullopt;
  return ClientAddress{.host = found->host, .port = found->port};
}

}  // namespace esc::broker
