#include "esc/io/listen.h"

#include <fcntl.h>
#include <netdb.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <expected>
#include <span>
#include <thread>
#include <utility>

#include "socket.h"

namespace esc::io {
namespace {

// A killed process's io_uring releases its sockets 5 to 15 ms after the exit, or later on a busy machine. A
// process that restarts immediately therefore finds its port still in use.
constexpr auto kPortTimeout = std::chrono::seconds(1);
constexpr auto kPortRetryAfter = std::chrono::milliseconds(2);
constexpr int kPortsToTry = 8;

// Returns 0 or an errno.
int bind_and_listen(int fd, const SocketAddress& address, std::uint32_t backlog) {
  const auto deadline = std::chrono::steady_clock::now() + kPortTimeout;
  for (bool bound = false;;) {
    bound = bound || ::bind(fd, address.get(), address.bytes) == 0;
    if (bound && ::listen(fd, static_cast<int>(backlog)) == 0) return 0;
    const int error = errno;
    if (error != EADDRINUSE || std::chrono::steady_clock::now() >= deadline) return error;
    std::this_thread::sleep_for(kPortRetryAfter);
  }
}

// Returns the socket's local port or an errno.
std::expected<std::uint16_t, int> bound_port(int fd) {
  SocketAddress address;
  address.bytes = sizeof address.storage;
  if (::getsockname(fd, reinterpret_cast<sockaddr*>(&address.storage), &address.bytes) != 0)
    return std::unexpected(errno);
  if (address.storage.ss_family == AF_INET6) {
    return ntohs(reinterpret_cast<const sockaddr_in6&>(address.storage).sin6_port);
  }
  return ntohs(reinterpret_cast<const sockaddr_in&>(address.storage).sin_port);
}

std::unexpected<Error> listen_failure(int error, const std::string& host, std::uint16_t port) {
  const std::string name = host.find(':') == std::string::npos ? host : "[" + host + "]";
  std::string message = "cannot listen on " + name + ":" + std::to_string(port) + ": " + std::strerror(error);
  if (error == EADDRINUSE) {
    message += "; another process uses this port, so stop it (ss -ltnp shows it) or choose another port";
    return fail(Errc::already_exists, std::move(message));
  }
  if (error == EADDRNOTAVAIL) message += "; this machine has no such address (ip address lists them)";
  if (error == EACCES) message += "; ports below 1024 need CAP_NET_BIND_SERVICE, so choose a higher port";
  return fail(errc_from_errno(error), std::move(message));
}

// Resolves a name or IP address; "" and "*" mean all interfaces. IPv4 comes first, because most clients use
// it.
Result<std::vector<SocketAddress>> resolve_for_listening(const std::string& host) {
  const std::string name = host.empty() || host == "*" ? "0.0.0.0" : host;
  if (const auto numeric = numeric_address(name, 0)) return std::vector{*numeric};
  // Bind both regardless of /etc/hosts, because clients differ in which they try first (RFC 6761, 6.3).
  if (name == "localhost") return std::vector{*numeric_address("127.0.0.1", 0), *numeric_address("::1", 0)};
  auto found = resolve_name(name);
  if (!found) {
    return fail(Errc::invalid_argument, "cannot resolve the listen address " + name + ": " +
                                            ::gai_strerror(found.error()) +
                                            "; use an IP address of this machine");
  }
  std::ranges::stable_partition(
      *found, [](const SocketAddress& address) { return address.storage.ss_family == AF_INET; });
  const auto repeated = std::ranges::unique(*found);
  found->erase(repeated.begin(), repeated.end());
  return std::move(*found);
}

// Returns a listening socket or an errno.
std::expected<ListeningSocket, int> open_socket(const SocketAddress& address, std::uint32_t backlog) {
  // The socket must be blocking, because io_uring returns EAGAIN instead of waiting with O_NONBLOCK.
  const int fd = ::socket(address.storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd < 0) return std::unexpected(errno);
  const int on = 1;  // a restart does not wait for TIME_WAIT
  (void)::setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  const int error = bind_and_listen(fd, address, backlog);
  const auto port = error == 0 ? bound_port(fd) : std::unexpected(error);
  if (!port) {
    ::close(fd);
    return std::unexpected(port.error());
  }
  return ListeningSocket{.fd = fd, .port = *port, .family = address.storage.ss_family};
}

// Returns true if the machine lacks the address. For example, localhost includes ::1 even without IPv6
// support.
bool lacks_address(int error) {
  return error == EADDRNOTAVAIL || error == EAFNOSUPPORT;
}

// Returns a socket for each address that this machine has, or an errno.
std::expected<std::vector<ListeningSocket>, int> open_all(std::span<SocketAddress> addresses,
                                                          std::uint16_t port, std::uint32_t backlog) {
  std::vector<ListeningSocket> sockets;
  int failed = 0;
  for (SocketAddress& address : addresses) {
    address.set_port(sockets.empty() ? port : sockets.front().port);
    const auto socket = open_socket(address, backlog);
    if (socket) {
      sockets.push_back(*socket);
    } else if (failed == 0 || !lacks_address(socket.error())) {
      failed = socket.error();
    }
  }
  if (!sockets.empty() && (failed == 0 || lacks_address(failed))) return sockets;
  for (const ListeningSocket& socket : sockets) ::close(socket.fd);
  return std::unexpected(failed);
}

// --- Unix sockets ---

// Returns 0 or an errno.
int listen_at_path(int fd, const std::string& path, std::uint32_t backlog) {
  if (const auto address = path_address(path)) return bind_and_listen(fd, *address, backlog);
  // The path does not fit in sockaddr_un, so bind through a descriptor of its directory.
  const std::size_t name = path.rfind('/');
  const int directory = ::open(path.substr(0, name + 1).c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (directory < 0) return errno;
  const auto address = path_address("/proc/self/fd/" + std::to_string(directory) + path.substr(name));
  const int error = address ? bind_and_listen(fd, *address, backlog) : ENAMETOOLONG;
  ::close(directory);
  return error;
}

Result<ListeningSocket> open_path(const std::string& path, std::uint32_t backlog) {
  struct stat present{};
  if (::lstat(path.c_str(), &present) == 0 && S_ISSOCK(present.st_mode)) (void)::unlink(path.c_str());
  const int fd = ::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
  // The file inherits the socket's mode at bind time, so it is never accessible to other users.
  int error = (fd < 0 || ::fchmod(fd, S_IRUSR | S_IWUSR) != 0) ? errno : 0;
  if (error == 0) error = listen_at_path(fd, path, backlog);
  if (error == 0) return ListeningSocket{.fd = fd, .port = 0, .family = AF_UNIX};
  if (fd >= 0) ::close(fd);
  return fail(errc_from_errno(error), "cannot listen on " + path + ": " + std::strerror(error));
}

}  // namespace

Result<std::vector<ListeningSocket>> open_listening_sockets(const std::string& host, std::uint16_t port,
                                                            std::uint32_t backlog) {
  if (host.starts_with('/')) {
    const auto socket = open_path(host, backlog);
    if (!socket) return std::unexpected(socket.error());
    return std::vector{*socket};
  }
  auto addresses = resolve_for_listening(host);
  if (!addresses) return std::unexpected(std::move(addresses.error()));
  auto sockets = open_all(*addresses, port, backlog);
  // A port that is free at the first address may be taken at the next.
  for (int more = kPortsToTry; port == 0 && !sockets && sockets.error() == EADDRINUSE && more > 0; --more)
    sockets = open_all(*addresses, port, backlog);
  if (!sockets) return listen_failure(sockets.error(), host, port);
  return std::move(*sockets);
}

Result<ListeningSocket> open_listening_socket(const std::string& host, std::uint16_t port,
                                              std::uint32_t backlog) {
  const auto sockets = open_listening_sockets(host, port, backlog);
  if (!sockets) return std::unexpected(sockets.error());
  for (std::size_t i = 1; i < sockets->size(); ++i) ::close((*sockets)[i].fd);
  return sockets->front();
}

}  // namespace esc::io
