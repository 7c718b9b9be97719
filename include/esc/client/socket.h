// A client connection over TCP, TLS or a Unix socket. Only open() and wait() block. The socket sends the
// caller's buffers with vectored writes, and returns complete Kafka messages.
//
// Threading: single owner.
#pragma once

#include <sys/uio.h>

#include <chrono>
#include <expected>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/base/result.h"
#include "esc/client/inbox.h"
#include "esc/wire/api.h"

namespace esc::client {

using Deadline = std::chrono::steady_clock::time_point;

// The cause of a failed connection or request. Each program formats its own message from it.
struct ClientError {
  enum class Kind : std::uint8_t {
    bad_address,       // not HOST:PORT
    unknown_host,      //
    not_connected,     // connection refused, host unreachable, or timeout
    bad_certificates,  // the client's trust store cannot be loaded
    no_tls,            // the server does not use TLS
    // The server closed the connection at the first plaintext request, so it probably requires TLS.
    wants_tls,
    no_agreement,           // TLS negotiation failed
    not_trusted,            // the server's certificate is not trusted
    other_host,             // the server's certificate does not match the host name
    bad_key_store,          // the client certificate or its key cannot be loaded
    wants_certificate,      // the server requires a client certificate, and none is configured
    certificate_rejected,   // the server does not accept the client certificate
    wants_authentication,   // the server responds only to ApiVersions, and no credentials were sent
    no_token,               // the token endpoint or the token file has failed
    authentication_failed,  // `cause` holds the server's message
    no_version,             // client and server have no API version in common
    request_too_long,       //
    not_sent,               // the connection closed before the request was sent
    no_response,            // the request timed out
    closed,                 // the connection closed before the response was complete
    not_kafka,              // the response has an invalid size prefix
    foreign_response,       // the response has an unexpected correlation id
    malformed_response,     //
  };
  Kind kind{};
  Errc code = Errc::ok;
  std::string cause{};       // the message of the system or the decoder; may be empty
  std::size_t position = 0;  // byte offset of the error in a malformed response
  std::string address{};
  const wire::ApiInfo* api = nullptr;  // null while connecting
};

// Splits "HOST:PORT,HOST:PORT" into addresses, keeping their order.
[[nodiscard]] std::vector<std::string> addresses_in(std::string_view list);

// Returns true for the path of a Unix socket. Such connections use neither TLS nor SASL, because file
// permissions control access.
[[nodiscard]] inline bool is_path(std::string_view address) {
  return address.starts_with('/');
}

class TlsClientSession;
struct Access;

class Socket {
 public:
  // Connects, and blocks until the connection and any TLS handshake are complete. `address` is HOST:PORT,
  // [IPV6]:PORT or a path. If the host has several IP addresses, the time until `deadline` is divided equally
  // among them. Only the TLS settings of `access` are used. If `access` is null, the connection does not use
  // TLS.
  [[nodiscard]] static std::expected<std::unique_ptr<Socket>, ClientError> open(
      const std::string& address, Deadline deadline, std::uint32_t message_bytes_max = kMessageBytesMax,
      const Access* access = nullptr);
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  [[nodiscard]] int fd() const { return fd_; }
  // Queues `bytes` without copying them. They must stay valid and unchanged until pending() returns false.
  void queue(ByteView bytes) {
    if (!bytes.empty()) out_.push_back({const_cast<std::byte*>(bytes.data()), bytes.size()});
  }
  // Sends as many queued bytes as the socket accepts. Returns false and sets errno if the connection is lost.
  [[nodiscard]] bool flush();
  [[nodiscard]] bool pending() const;
  // Reads the available bytes. Returns false if the connection has ended, with errno set to the cause, or to
  // 0 if the server closed it. Messages that arrived earlier can still be read.
  [[nodiscard]] bool receive();
  // These functions forward to Inbox. A message is valid until the next receive().
  [[nodiscard]] std::optional<ByteView> next_message() { return inbox_.next(); }
  [[nodiscard]] const char* broken() const { return inbox_.broken(); }
  [[nodiscard]] bool has_tls_alert() const { return inbox_.has_tls_alert(); }
  // Returns the TLS error that ended the connection, if any. With TLS 1.3, a server rejects a client
  // certificate only after the client has finished its handshake. That error can therefore occur after open()
  // has succeeded.
  [[nodiscard]] std::optional<ClientError> tls_failure() const;
  [[nodiscard]] bool sent_certificate() const;
  // Returns the server's leaf certificate as PEM, or an empty string without TLS.
  [[nodiscard]] std::string server_certificate() const;
  // Blocks until the socket is readable or pending bytes can be sent. Returns false at the deadline.
  [[nodiscard]] bool wait(Deadline deadline) const;

 private:
  Socket(int fd, std::uint32_t message_bytes_max);
  [[nodiscard]] std::expected<void, ClientError> start_tls(const Access& access, const std::string& host,
                                                           Deadline deadline);
  [[nodiscard]] bool flush_tls();
  // Removes `bytes` bytes from the front of the send queue.
  void forget(std::size_t bytes);

  int fd_;
  std::unique_ptr<TlsClientSession> tls_;  // null without TLS
  std::vector<iovec> out_;
  std::size_t out_head_ = 0;
  Inbox inbox_;
};

}  // namespace esc::client
