#include "client_address.h"

#include <algorithm>

#include "../requests/connection.h"

namespace esc::broker {

bool uses_first_listener(const Request& request) {
  return request.connection == nullptr || request.connection->additional_listener() == nullptr;
}

std::optional<ClientAddress> address_for(const Request& request, const NodeRecord& node) {
  if (uses_first_listener(request)) return ClientAddress{.host = node.host, .port = node.port};
  const AdditionalListener& own = *request.connection->additional_listener();
  const auto found = std::ranges::find(own.addresses, node.node, &AdditionalListener::Address::node);
  if (found == own.addresses.end()) return std::nullopt;
  return ClientAddress{.host = found->host, .port = found->port};
}

}  // namespace esc::broker
