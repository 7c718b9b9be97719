// A connection to one server, by TCP, with or without TLS, or by a Unix socket. Once open it never waits
// unless told to: it sends borrowed bytes in one gathered call and yields whole messages.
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

// What went wrong with a server. Each program has words and advice of its own for it.
struct ClientError {
  enum class Kind : std::uint8_t {
    bad_address,            // not HOST:PORT
    unknown_host,           //
    not_connected,          // refused, unreachable, or no answer in time
    bad_certificates,       // those of the program, which the server's is to be checked by
    no_tls,                 // the server speaks none
    wants_tls,              // most likely: it closed at the first request, which was not encrypted
    no_agreement,           // on how to speak TLS
    not_trusted,            // the server's certificate
    other_host,             // that certificate does not name the host that was dialled
    bad_key_store,          // the client certificate or its key cannot be loaded
    wants_certificate,      // the server requires a client certificate, and none is configured
    certificate_rejected,   // the server does not accept the client certificate
    wants_authentication,   // the server responds only to ApiVersions, and no credentials were sent
    no_token,               // the token endpoint or the token file has failed
    authentication_failed,  // the cause is the server's sentence
    no_version,             // of the API that both sides speak
    request_too_long,       //
    not_sent,               // the connection ended before the request was out
    no_response,            // in time
    closed,                 // the connection ended before the answer was complete
    not_kafka,              // a message of an impossible size
    foreign_response,       // to another request, or to none
    malformed_response,     //
  };
  Kind kind{};
  Errc code = Errc::ok;
  std::string cause{};       // in the words of the system or of the decoder; may be empty
  std::size_t position = 0;  // where in a malformed answer
  std::string address{};
  const wire::ApiInfo* api = nullptr;  // null while connecting
};

// Those of "HOST:PORT,HOST:PORT", as they stand there.
[[nodiscard]] std::vector<std::string> addresses_in(std::string_view list);

// The path of a Unix socket. Who may open one needs neither TLS nor a login.
[[nodiscard]] inline bool is_path(std::string_view address) {
  return address.starts_with('/');
}

class TlsLine;
struct Access;

class Socket {
 public:
  // Blocks until connected or refused, and with TLS until the server has proved who it is. `address` is
  // HOST:PORT, [IPV6]:PORT or a path; when the host has several addresses, each gets an equal part of the
  // time. Of `access` only TLS matters here; null: none.
  [[nodiscard]] static std::expected<std::unique_ptr<Socket>, ClientError> open(
      const std::string& address, Deadline deadline, std::uint32_t message_bytes_max = kMessageBytesMax,
      const Access* access = nullptr);
  ~Socket();
  Socket(const Socket&) = delete;
  Socket& operator=(const Socket&) = delete;

  [[nodiscard]] int fd() const { return fd_; }
  // `bytes` stay valid and unchanged until pending() is false.
  void queue(ByteView bytes) {
    if (!bytes.empty()) out_.push_back({const_cast<std::byte*>(bytes.data()), bytes.size()});
  }
  // Sends what the socket takes. False: the connection is gone, errno says why.
  [[nodiscard]] bool flush();
  [[nodiscard]] bool pending() const;
  // Reads what has arrived. False: the connection is gone (messages that came before remain), errno says why;
  // 0: the server has closed it.
  [[nodiscard]] bool receive();
  // As of Inbox; a message is valid until the next receive().
  [[nodiscard]] std::optional<ByteView> next_message() { return inbox_.next(); }
  [[nodiscard]] const char* broken() const { return inbox_.broken(); }
  [[nodiscard]] bool has_tls_alert() const { return inbox_.has_tls_alert(); }
  // After the connection has ended: the TLS error that caused it, if any. With TLS 1.3, a server rejects a
  // client certificate only after the client has finished its handshake.
  [[nodiscard]] std::optional<ClientError> tls_failure() const;
  [[nodiscard]] bool sent_certificate() const;
  // The server's own certificate in PEM; empty without TLS.
  [[nodiscard]] std::string server_certificate() const;
  // Blocks until bytes arrive, or there is room for what is pending. False: the deadline came first.
  [[nodiscard]] bool wait(Deadline deadline) const;

 private:
  Socket(int fd, std::uint32_t message_bytes_max);
  [[nodiscard]] std::expected<void, ClientError> start_tls(const Access& access, const std::string& host,
                                                           Deadline deadline);
  [[nodiscard]] bool flush_tls();
  // Forgets the first bytes of what is queued.
  void forget(std::size_t bytes);

  int fd_;
  std::unique_ptr<TlsLine> tls_;  // null: none
  std::vector<iovec> out_;
  std::size_t out_head_ = 0;
  Inbox inbox_;
};

}  // namespace esc::client
