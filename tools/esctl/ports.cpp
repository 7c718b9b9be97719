#include "ports.h"

#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <optional>
#include <sstream>
#include <thread>
#include <vector>

namespace esc::esctl {

namespace {

// The socket that keeps a port busy, as proc(5) describes /proc/net/tcp.
struct PortSocket {
  std::string inode;
  std::uint32_t user = 0;
  bool listens = false;  // else it is this machine's end of a connection
};

// "sl local_address rem_address st tx:rx tr:when retrnsmt uid timeout inode"; state 0A is LISTEN, and a
// connection that nobody has any more has the inode 0.
std::optional<PortSocket> find_socket(std::uint16_t port) {
  const std::string suffix = fmt::format(":{:04X}", port);
  std::optional<PortSocket> found;
  for (const char* table : {"/proc/net/tcp", "/proc/net/tcp6"}) {
    std::ifstream file(table);
    for (std::string line; std::getline(file, line);) {
      std::istringstream fields(line);
      std::string slot, local, remote, state, skipped;
      PortSocket socket;
      fields >> slot >> local >> remote >> state >> skipped >> skipped >> skipped >> socket.user >> skipped;
      if (!(fields >> socket.inode) || socket.inode == "0" || !local.ends_with(suffix)) continue;
      socket.listens = state == "0A";
      if (socket.listens) return socket;
      if (!found) found = socket;
    }
  }
  return found;
}

// "escd (process 4711)", or empty when no process that this user may look at has the socket.
std::string process_with(const PortSocket& socket) {
  namespace fs = std::filesystem;
  const std::string wanted = "socket:[" + socket.inode + "]";
  std::error_code ignored;
  for (const auto& entry : fs::directory_iterator("/proc", ignored)) {
    const std::string pid = entry.path().filename();
    if (!std::all_of(pid.begin(), pid.end(), [](char c) { return c >= '0' && c <= '9'; })) continue;
    std::error_code denied;
    for (const auto& descriptor : fs::directory_iterator(entry.path() / "fd", denied)) {
      if (fs::read_symlink(descriptor.path(), denied).string() != wanted) continue;
      std::ifstream file(entry.path() / "comm");
      std::string name;
      std::getline(file, name);
      return fmt::format("{} (process {})", name, pid);
    }
  }
  return {};
}

// Describes the process that holds the port. Returns an empty string for the leftover socket of a killed
// process.
std::string holder(std::uint16_t port) {
  const auto socket = find_socket(port);
  if (!socket) return {};
  std::string who = process_with(*socket);
  const bool others = ::geteuid() != 0 && socket->user != ::geteuid();
  if (who.empty() && others) who = "a process of another user";
  if (!who.empty() && !socket->listens) who += " for an outgoing connection";
  return who;
}

// 0, or why a listener could not have the port.
int try_bind(std::uint16_t port) {
  const int descriptor = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (descriptor < 0) return errno;
  const int on = 1;  // connections of earlier runs that linger do not make a port busy
  (void)::setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int error =
      ::bind(descriptor, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0 ? 0 : errno;
  ::close(descriptor);
  return error;
}

// The kernel closes the sockets of a killed process that used io_uring after its last writes, a moment after
// its end; on a disk that stands still the moment is long.
constexpr auto kAfterlife = std::chrono::seconds(15);

std::unexpected<Error> port_in_use(const std::string& port, std::string_view user) {
  return fail(
      Errc::already_exists,
      fmt::format("port {} is in use by {}; stop it, or choose other ports with --kafka-port", port, user));
}

}  // namespace

Status check_port_free(std::uint16_t port, const std::string& purpose) {
  const auto deadline = std::chrono::steady_clock::now() + kAfterlife;
  std::string who;
  int error = try_bind(port);
  while (error == EADDRINUSE) {
    who = holder(port);
    if (!who.empty() || std::chrono::steady_clock::now() > deadline) break;
    std::this_thread::sleep_for(std::chrono::milliseconds(5));
    error = try_bind(port);
  }
  if (error == 0) return {};
  if (error != EADDRINUSE)
    return fail(Errc::io_error,
                fmt::format("cannot bind port {} ({}): {}", port, purpose, std::strerror(error)));
  return port_in_use(fmt::format("{} ({})", port, purpose),
                     who.empty() ? "a socket of a killed process" : who);
}

Result<PortReservation> PortReservation::acquire(std::uint16_t port) {
  PortReservation reservation(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  fmt::format_to(&address.sun_path[1], "esctl-dev-port-{}", port);  // the leading zero makes it abstract
  if (reservation.descriptor_ >= 0 &&
      ::bind(reservation.descriptor_, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0)
    return reservation;
  if (errno == EADDRINUSE)
    return port_in_use(std::to_string(port), "a cluster that another esctl is starting");
  return fail(Errc::io_error, fmt::format("cannot reserve port {}: {}", port, std::strerror(errno)));
}

PortReservation::~PortReservation() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

}  // namespace esc::esctl
