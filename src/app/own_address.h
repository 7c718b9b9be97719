// An address of this machine at which others reach it.
#pragma once

#include <string>
#include <string_view>

namespace esc::app {

// "0.0.0.0", "::" or "*": an address to listen on, and none to connect to.
[[nodiscard]] bool is_any_address(std::string_view host);

// False for an IPv4 or IPv6 address.
[[nodiscard]] bool is_name(std::string_view host);

// IPv4, of the interface with the default route, else of another one that is up; without any "127.0.0.1".
[[nodiscard]] std::string own_address();

// Empty if the system does not report one.
[[nodiscard]] std::string own_host_name();

}  // namespace esc::app
