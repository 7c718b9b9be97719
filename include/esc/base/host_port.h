// Network addresses of the form HOST:PORT or [IPV6]:PORT.
#pragma once

#include <cstdint>
#include <expected>
#include <string>
#include <string_view>

namespace esc {

struct HostPort {
  std::string host;        // name, IPv4 or IPv6 address without brackets
  std::uint16_t port = 0;  // 0 lets the kernel pick a free port
  friend bool operator==(const HostPort&, const HostPort&) = default;
};

// Splits at the last colon. The host is not empty, and has no character that shown() would escape. The error
// names the cause, such as "the port is missing".
[[nodiscard]] std::expected<HostPort, std::string_view> split_host_port(std::string_view address);
// Returns the host without brackets, and validates nothing.
[[nodiscard]] std::string host_of(std::string_view address);

}  // namespace esc
