#include "esc/client/socket.h"

#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "esc/base/host_port.h"
#include "esc/client/tls_client_session.h"

namespace esc::client {

namespace {

using Clock = std::chrono::steady_clock;

constexpr std::size_t kSendPiecesMax = 512;
constexpr std::size_t kTlsPieceBytes = 16 * kKiB;      // the maximum payload of a TLS record
constexpr std::size_t kTlsOutputBytesMax = 64 * kKiB;  // limit for encrypted bytes that wait to be sent

// Returns false on a timeout.
bool wait_for(int fd, short events, Deadline deadline) {
  pollfd waiting{.fd = fd, .events = events, .revents = 0};
  while (true) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline - Clock::now()).count();
    const int ready = ::poll(&waiting, 1, static_cast<int>(std::clamp<std::int64_t>(left, 0, 3'600'000)));
    if (ready >= 0 || errno != EINTR) return ready > 0;
  }
}

// Returns the connected socket, or a negative errno value.
int connect_to(int family, const sockaddr* target, socklen_t target_bytes, Deadline deadline) {
  const int fd = ::socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
  if (fd < 0) return -errno;
  int error = ::connect(fd, target, target_bytes) == 0 ? 0 : errno;
  socklen_t size = sizeof error;
  if (error == EINPROGRESS && !wait_for(fd, POLLOUT, deadline)) {
    error = ETIMEDOUT;
  } else if (error == EINPROGRESS) {
    ::getsockopt(fd, SOL_SOCKET, SO_ERROR, &error, &size);
  }
  if (error != 0) {
    ::close(fd);
    return -error;
  }
  return fd;
}

int connect_to_path(const std::string& path, Deadline deadline) {
  sockaddr_un target{};
  target.sun_family = AF_UNIX;
  // A path that does not fit into the address is reached through a descriptor.
  const bool fits = path.size() < sizeof target.sun_path;
  const int file = fits ? -1 : ::open(path.c_str(), O_PATH | O_CLOEXEC);
  if (!fits && file < 0) return -errno;
  const std::string name = fits ? path : "/proc/self/fd/" + std::to_string(file);
  name.copy(target.sun_path, name.size());
  const int fd = connect_to(AF_UNIX, reinterpret_cast<const sockaddr*>(&target), sizeof target, deadline);
  if (!fits) ::close(file);
  return fd;
}

// Tries each address until one connects.
int connect_to_any(const addrinfo* found, Deadline deadline) {
  int targets = 0;
  for (const addrinfo* target = found; target != nullptr; target = target->ai_next) ++targets;
  int fd = -1;
  for (const addrinfo* target = found; target != nullptr && fd < 0; target = target->ai_next) {
    const auto now = Clock::now();
    fd = connect_to(target->ai_family, target->ai_addr, target->ai_addrlen,
                    now + (deadline - now) / targets--);
  }
  const int on = 1;
  if (fd >= 0) ::setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
  return fd;
}

}  // namespace

std::vector<std::string> addresses_in(std::string_view list) {
  std::vector<std::string> addresses;
  while (true) {
    const std::size_t comma = std::min(list.find(','), list.size());
    addresses.emplace_back(list.substr(0, comma));
    if (comma == list.size()) return addresses;
    list.remove_prefix(comma + 1);
  }
}

Socket::Socket(int fd, std::uint32_t message_bytes_max) : fd_(fd), inbox_(message_bytes_max) {}

Socket::~Socket() {
  ::close(fd_);
}

std::expected<std::unique_ptr<Socket>, ClientError> Socket::open(const std::string& address,
                                                                 Deadline deadline,
                                                                 std::uint32_t message_bytes_max,
                                                                 const Access* access) {
  const auto fail = [&](ClientError::Kind kind, Errc code, const char* cause) {
    return std::unexpected(ClientError{.kind = kind, .code = code, .cause = cause, .address = address});
  };
  const auto opened = [&](int fd) -> std::expected<std::unique_ptr<Socket>, ClientError> {
    if (fd >= 0) return std::unique_ptr<Socket>(new Socket(fd, message_bytes_max));
    return fail(ClientError::Kind::not_connected, fd == -ETIMEDOUT ? Errc::timeout : Errc::closed,
                std::strerror(-fd));
  };
  if (is_path(address)) return opened(connect_to_path(address, deadline));
  const auto target = split_host_port(address);
  if (!target) return fail(ClientError::Kind::bad_address, Errc::invalid_argument, "");
  const std::string port = std::to_string(target->port);
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  if (const int error = ::getaddrinfo(target->host.c_str(), port.c_str(), &hints, &found); error != 0)
    return fail(ClientError::Kind::unknown_host, Errc::closed, ::gai_strerror(error));
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> list(found, ::freeaddrinfo);
  auto socket = opened(connect_to_any(found, deadline));
  if (!socket || access == nullptr || !access->tls) return socket;
  if (auto secured = (*socket)->start_tls(*access, target->host, deadline); !secured) {
    secured.error().address = address;
    return std::unexpected(std::move(secured.error()));
  }
  return socket;
}

std::expected<void, ClientError> Socket::start_tls(const Access& access, const std::string& host,
                                                   Deadline deadline) {
  using Kind = ClientError::Kind;
  auto line = TlsClientSession::open(access, host);
  if (!line)
    return std::unexpected(
        ClientError{.kind = Kind::bad_certificates, .code = Errc::invalid_argument, .cause = line.error()});
  tls_ = std::move(*line);
  while (true) {
    const bool sent = flush();
    if (sent && tls_->is_open() && !pending()) return {};
    if (sent && !wait(deadline))
      return std::unexpected(ClientError{.kind = Kind::no_response, .code = Errc::timeout});
    if (sent && receive()) continue;
    (void)flush();  // sends the TLS alert
    return std::unexpected(tls_->failure());
  }
}

std::optional<ClientError> Socket::tls_failure() const {
  if (tls_ == nullptr || !tls_->has_failed()) return std::nullopt;
  return tls_->failure();
}

bool Socket::sent_certificate() const {
  return tls_ != nullptr && tls_->sent_certificate();
}

std::string Socket::server_certificate() const {
  return tls_ == nullptr ? std::string() : tls_->server_certificate();
}

bool Socket::pending() const {
  return out_head_ < out_.size() || (tls_ != nullptr && !tls_->output().empty());
}

bool Socket::flush() {
  if (tls_ != nullptr) return flush_tls();
  while (pending()) {
    msghdr message{};
    message.msg_iov = out_.data() + out_head_;
    message.msg_iovlen = std::min(out_.size() - out_head_, kSendPiecesMax);
    const ssize_t sent = ::sendmsg(fd_, &message, MSG_NOSIGNAL);
    if (sent < 0) {
      if (errno == EINTR) continue;
      return errno == EAGAIN;
    }
    forget(static_cast<std::size_t>(sent));
  }
  out_.clear();
  out_head_ = 0;
  return true;
}

bool Socket::flush_tls() {
  while (pending()) {
    while (out_head_ < out_.size() && tls_->output().size() < kTlsOutputBytesMax) {
      const iovec& piece = out_[out_head_];
      const std::size_t step = std::min(piece.iov_len, kTlsPieceBytes);
      if (!tls_->say({static_cast<const std::byte*>(piece.iov_base), step})) return false;
      forget(step);
    }
    const ByteView output = tls_->output();
    const ssize_t sent = ::send(fd_, output.data(), output.size(), MSG_NOSIGNAL);
    if (sent < 0) {
      if (errno == EINTR) continue;
      return errno == EAGAIN;
    }
    tls_->sent(static_cast<std::size_t>(sent));
  }
  out_.clear();
  out_head_ = 0;
  return true;
}

void Socket::forget(std::size_t bytes) {
  while (bytes > 0) {
    iovec& piece = out_[out_head_];
    const std::size_t step = std::min(bytes, piece.iov_len);
    piece.iov_base = static_cast<std::byte*>(piece.iov_base) + step;
    piece.iov_len -= step;
    bytes -= step;
    if (piece.iov_len == 0) ++out_head_;
  }
}

bool Socket::receive() {
  const ByteSpan room = tls_ == nullptr ? inbox_.room() : tls_->room();
  while (true) {
    const ssize_t got = ::recv(fd_, room.data(), room.size(), 0);
    if (got > 0 && tls_ != nullptr) return tls_->take(static_cast<std::size_t>(got), inbox_);
    if (got > 0) {
      inbox_.filled(static_cast<std::size_t>(got));
      return true;
    }
    if (got == 0) errno = 0;
    if (got < 0 && errno == EINTR) continue;
    return got < 0 && errno == EAGAIN;
  }
}

bool Socket::wait(Deadline deadline) const {
  return wait_for(fd_, pending() ? POLLIN | POLLOUT : POLLIN, deadline);
}

}  // namespace esc::client
