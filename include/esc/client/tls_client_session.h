// The client side of a TLS session. It works on memory buffers, so the caller supplies the received bytes and
// sends output().
//
// Threading: single owner.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "esc/base/bytes.h"
#include "esc/client/access.h"
#include "esc/client/inbox.h"
#include "esc/client/socket.h"

struct ssl_ctx_st;
struct ssl_st;

namespace esc::client {

class TlsClientSession {
 public:
  // Starts a session with `host`, a name or an IP address. output() then holds the ClientHello. Returns an
  // error message if the trust store cannot be loaded.
  [[nodiscard]] static std::expected<std::unique_ptr<TlsClientSession>, std::string> open(
      const Access& access, const std::string& host);
  ~TlsClientSession();
  TlsClientSession(const TlsClientSession&) = delete;
  TlsClientSession& operator=(const TlsClientSession&) = delete;

  // Returns true once the handshake is complete and the server is verified.
  [[nodiscard]] bool is_open() const;
  [[nodiscard]] bool has_failed() const { return !failure_.empty(); }
  [[nodiscard]] bool sent_certificate() const { return certificate_requested_ && certificate_.has_value(); }
  [[nodiscard]] std::string server_certificate() const;
  // Returns the reason why the handshake or the session failed.
  [[nodiscard]] ClientError failure() const;

  // The caller reads from the socket into room() and passes the byte count to take(), which decrypts the data
  // into `inbox`. take() returns false if the session has ended, with errno 0 after a clean shutdown by the
  // server.
  [[nodiscard]] ByteSpan room() { return input_; }
  [[nodiscard]] bool take(std::size_t bytes, Inbox& inbox);

  // Encrypts `bytes` and appends them to output(). Returns false after a permanent failure.
  [[nodiscard]] bool say(ByteView bytes);
  [[nodiscard]] ByteView output() const { return ByteView(output_).subspan(sent_); }
  void sent(std::size_t bytes);

 private:
  struct Free {
    void operator()(ssl_ctx_st* context) const;
    void operator()(ssl_st* ssl) const;
  };
  TlsClientSession() = default;
  void collect_output();
  static int on_certificate_request(ssl_st* ssl, void* context);

  std::unique_ptr<ssl_ctx_st, Free> context_;
  std::unique_ptr<ssl_st, Free> ssl_;
  std::vector<std::byte> input_;
  std::vector<std::byte> output_;
  std::size_t sent_ = 0;  // bytes of output_ that have been sent
  bool heard_tls_ = false;
  std::string failure_;
  bool received_alert_ = false;
  std::optional<ClientCertificate> certificate_;
  bool certificate_requested_ = false;
  std::string key_store_error_;
};

}  // namespace esc::client
