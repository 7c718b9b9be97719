// The client's side of TLS between the bytes of a program and those of a connection. It knows no socket: who
// has one brings what arrives, and sends output().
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

class TlsLine {
 public:
  // `host`: a name or an IP address, as it was dialled. The first output is there afterwards. Refused, with a
  // sentence: the certificates of the access cannot be read.
  [[nodiscard]] static std::expected<std::unique_ptr<TlsLine>, std::string> open(const Access& access,
                                                                                 const std::string& host);
  ~TlsLine();
  TlsLine(const TlsLine&) = delete;
  TlsLine& operator=(const TlsLine&) = delete;

  // Both sides agree, and the server is who it shall be.
  [[nodiscard]] bool is_open() const;
  [[nodiscard]] bool has_failed() const { return !failure_.empty(); }
  [[nodiscard]] bool sent_certificate() const { return certificate_requested_ && certificate_.has_value(); }
  [[nodiscard]] std::string server_certificate() const;
  // Why it never opened, or has failed.
  [[nodiscard]] ClientError failure() const;

  // Room for bytes from the server; take() understands as many of them, and hands over what they say. False:
  // there is nothing more to come. Then errno is 0 if the server has said so.
  [[nodiscard]] ByteSpan room() { return input_; }
  [[nodiscard]] bool take(std::size_t bytes, Inbox& inbox);

  // Adds them to the output, in the form that the server understands. False: that is impossible for ever.
  [[nodiscard]] bool say(ByteView bytes);
  [[nodiscard]] ByteView output() const { return ByteView(output_).subspan(sent_); }
  void sent(std::size_t bytes);

 private:
  struct Free {
    void operator()(ssl_ctx_st* context) const;
    void operator()(ssl_st* ssl) const;
  };
  TlsLine() = default;
  void collect_output();
  static int on_certificate_request(ssl_st* ssl, void* context);

  std::unique_ptr<ssl_ctx_st, Free> context_;
  std::unique_ptr<ssl_st, Free> ssl_;
  std::vector<std::byte> input_;
  std::vector<std::byte> output_;
  std::size_t sent_ = 0;  // of the output
  bool heard_tls_ = false;
  std::string failure_;
  bool received_alert_ = false;
  std::optional<ClientCertificate> certificate_;
  bool certificate_requested_ = false;
  std::string key_store_error_;
};

}  // namespace esc::client
