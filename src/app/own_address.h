// Finds an address at which other machines can reach this one.
#pragma once

#include <string>
#include <string_view>

namespace esc::app {

// Returns true for a wildcard address: "0.0.0.0", "::" or "*".
[[nodiscard]] bool is_any_address(std::string_view host);

// Returns the host at which a program on this machine reaches a socket that listens on `host`.
[[nodiscard]] std::string local_host_for(std::string_view host);

// Returns true for a host name, and false for an IPv4 or IPv6 address.
[[nodiscard]] bool is_name(std::string_view host);

// Returns the IPv4 address of the interface with the default route. Falls back to another interface that is
// up, and then to "127.0.0.1".
[[nodiscard]] std::string own_address();

// Returns an empty string if the system reports no host name.
[[nodiscard]] std::string own_host_name();

}  // namespace esc::app
