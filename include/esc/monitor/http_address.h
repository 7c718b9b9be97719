// Derives the address at which other machines reach a node's HTTP listener.
#pragma once

#include <string>

namespace esc::monitor {

// `address` has the form HOST:PORT.
[[nodiscard]] bool is_loopback_address(const std::string& address);
// `listen` is the node's bind address, and `kafka` is its advertised Kafka address. Returns an empty string
// if the clients of that Kafka address cannot reach the listener.
[[nodiscard]] std::string reachable_http_address(const std::string& listen, const std::string& kafka);

}  // namespace esc::monitor
