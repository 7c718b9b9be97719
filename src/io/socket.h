// Synchronous helpers for socket addresses and options, used outside the hot path.
#pragma once

#include <netinet/in.h>

#include <cstdint>
#include <cstring>
#include <expected>
#include <string>
#include <vector>

#include "esc/base/result.h"

namespace esc::io {

struct SocketAddress {
  sockaddr_storage storage{};
  socklen_t bytes = 0;
  [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
  void set_port(std::uint16_t port);
  bool operator==(const SocketAddress& other) const {
    return bytes == other.bytes && std::memcmp(&storage, &other.storage, bytes) == 0;
  }
};

// Parses an IPv4 or IPv6 address. Returns Errc::invalid_argument for anything else.
[[nodiscard]] std::expected<SocketAddress, Errc> numeric_address(const std::string& host, std::uint16_t port);
// Returns the address of a Unix socket, or Errc::too_large if the path does not fit.
[[nodiscard]] std::expected<SocketAddress, Errc> path_address(const std::string& path);
// Returns all addresses of a name, without ports and in getaddrinfo(3) order, or the getaddrinfo error code.
// May block on name servers.
[[nodiscard]] std::expected<std::vector<SocketAddress>, int> resolve_name(const std::string& host);
// Returns true if an error from resolve_name() means that the name does not exist, as opposed to a name
// server failure.
[[nodiscard]] bool is_unknown_name(int error);
// Returns the peer's address, such as "192.0.2.1:9092" or "[2001:db8::1]:9092". Returns the file name for a
// Unix socket, and an empty string if the socket is not connected.
[[nodiscard]] std::string peer_of(int fd);
// Settings for detecting a dead peer.
struct Liveness {
  std::uint32_t timeout_ms = 0;  // TCP_USER_TIMEOUT
  bool watched = false;          // send keepalive probes after one idle second instead of one minute
};
// Creates and tunes a TCP socket for connecting to `address`. Returns Errc::busy if no descriptor is free.
[[nodiscard]] std::expected<int, Errc> open_stream(const SocketAddress& address, Liveness liveness);
// Sets TCP_NODELAY, the user timeout and keepalive. Failures are ignored, because the socket may not be TCP.
void tune_stream(int fd, Liveness liveness);

}  // namespace esc::io
