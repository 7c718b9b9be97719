#include "esc/io/own_addresses.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <vector>

#include "socket.h"

namespace esc::io {
namespace {

// Tests with bind(), because the kernel may also allow addresses that no interface has (ip_nonlocal_bind).
bool can_listen(const SocketAddress& address) {
  const int fd = ::socket(address.storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return errno != EAFNOSUPPORT;  // other errors are unrelated to the address
  const bool bound = ::bind(fd, address.get(), address.bytes) == 0 || errno != EADDRNOTAVAIL;
  ::close(fd);
  return bound;
}

bool is_loopback(const SocketAddress& address) {
  if (address.storage.ss_family == AF_INET6)
    return IN6_IS_ADDR_LOOPBACK(&reinterpret_cast<const sockaddr_in6&>(address.storage).sin6_addr) != 0;
  const auto& v4 = reinterpret_cast<const sockaddr_in&>(address.storage);
  return ntohl(v4.sin_addr.s_addr) >> 24 == IN_LOOPBACKNET;
}

}  // namespace

bool is_loopback(const std::string& host) {
  if (const auto numeric = numeric_address(host, 0)) return is_loopback(*numeric);
  return host == "localhost" || host.ends_with(".localhost");
}

HostPlace find_host(const std::string& host) {
  if (const auto numeric = numeric_address(host, 0))
    return can_listen(*numeric) ? HostPlace::here : HostPlace::elsewhere;
  const auto found = resolve_name(host);
  if (!found) return HostPlace::unknown;
  if (std::ranges::all_of(*found, [](const SocketAddress& address) { return is_loopback(address); }))
    return HostPlace::named_loopback;
  return std::ranges::any_of(*found, can_listen) ? HostPlace::here : HostPlace::elsewhere;
}

}  // namespace esc::io
