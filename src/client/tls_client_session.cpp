#include "esc/client/tls_client_session.h"

#include <arpa/inet.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <array>
#include <cerrno>

#include "esc/base/text.h"
#include "tls_files.h"

namespace esc::client {

namespace {

constexpr std::size_t kInputBytes = 64 * kKiB;

// Returns the first error in OpenSSL's queue, which is the root cause, and clears the queue.
std::string openssl_reason() {
  const unsigned long code = ERR_peek_error();
  const char* const reason = code == 0 ? nullptr : ERR_reason_error_string(code);
  ERR_clear_error();
  return reason == nullptr ? "" : reason;
}

bool is_ip(const std::string& host) {
  std::array<unsigned char, sizeof(in6_addr)> address{};
  return ::inet_pton(AF_INET, host.c_str(), address.data()) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), address.data()) == 1;
}

bool expect_host(SSL* ssl, const Access& access, const std::string& host) {
  const bool by_address = is_ip(host);
  if (!by_address && SSL_set_tlsext_host_name(ssl, host.c_str()) != 1) return false;
  if (!access.checks_host) return true;
  X509_VERIFY_PARAM* const wanted = SSL_get0_param(ssl);
  X509_VERIFY_PARAM_set_hostflags(wanted, X509_CHECK_FLAG_NO_PARTIAL_WILDCARDS);
  return by_address ? X509_VERIFY_PARAM_set1_ip_asc(wanted, host.c_str()) == 1
                    : X509_VERIFY_PARAM_set1_host(wanted, host.c_str(), host.size()) == 1;
}

}  // namespace

void TlsClientSession::Free::operator()(ssl_ctx_st* context) const {
  SSL_CTX_free(context);
}

void TlsClientSession::Free::operator()(ssl_st* ssl) const {
  SSL_free(ssl);
}

TlsClientSession::~TlsClientSession() = default;

std::expected<std::unique_ptr<TlsClientSession>, std::string> TlsClientSession::open(
    const Access& access, const std::string& host) {
  ERR_clear_error();
  std::unique_ptr<TlsClientSession> line(new TlsClientSession);
  line->context_.reset(SSL_CTX_new(TLS_client_method()));
  SSL_CTX* const context = line->context_.get();
  if (context == nullptr || SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION) != 1)
    return std::unexpected("cannot enable TLS 1.2 in OpenSSL: " + openssl_reason());
  SSL_CTX_set_options(context, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  if (const Status status =
          load_trust_store(context, {.path = access.ca_file, .pem = access.certificates}, access.ca_password);
      !status)
    return std::unexpected(status.error().message);
  line->certificate_ = access.client_certificate;
  SSL_CTX_set_cert_cb(context, on_certificate_request, line.get());
  line->ssl_.reset(SSL_new(context));
  SSL* const ssl = line->ssl_.get();
  if (ssl == nullptr || !expect_host(ssl, access, host))
    return std::unexpected("cannot verify a certificate for the host name " + shown(host));
  SSL_set_bio(ssl, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
  SSL_set_connect_state(ssl);
  (void)SSL_do_handshake(ssl);  // writes the ClientHello
  line->collect_output();
  line->input_.resize(kInputBytes);
  return line;
}

int TlsClientSession::on_certificate_request(ssl_st* ssl, void* context) {
  TlsClientSession& line = *static_cast<TlsClientSession*>(context);
  line.certificate_requested_ = true;
  if (!line.certificate_) return 1;
  const Status status = load_client_certificate(ssl, *line.certificate_);
  if (!status) line.key_store_error_ = status.error().message;
  return status ? 1 : 0;
}

std::string TlsClientSession::server_certificate() const {
  X509* const certificate = SSL_get0_peer_certificate(ssl_.get());
  const std::unique_ptr<BIO, decltype(&BIO_free)> text(BIO_new(BIO_s_mem()), BIO_free);
  if (certificate == nullptr || PEM_write_bio_X509(text.get(), certificate) != 1) return {};
  char* data = nullptr;
  const long bytes = BIO_get_mem_data(text.get(), &data);
  return {data, static_cast<std::size_t>(bytes)};
}

bool TlsClientSession::is_open() const {
  return SSL_is_init_finished(ssl_.get()) != 0;
}

ClientError TlsClientSession::failure() const {
  using Kind = ClientError::Kind;
  const auto because = [](Kind kind, std::string cause) {
    return ClientError{.kind = kind, .code = Errc::unsupported, .cause = std::move(cause)};
  };
  if (!heard_tls_) return because(Kind::no_tls, "");
  const long verdict = SSL_get_verify_result(ssl_.get());
  if (verdict == X509_V_ERR_HOSTNAME_MISMATCH || verdict == X509_V_ERR_IP_ADDRESS_MISMATCH)
    return because(Kind::other_host, "");
  if (verdict != X509_V_OK) return because(Kind::not_trusted, X509_verify_cert_error_string(verdict));
  if (!key_store_error_.empty()) return because(Kind::bad_key_store, key_store_error_);
  if (certificate_requested_ && received_alert_)
    return because(certificate_ ? Kind::certificate_rejected : Kind::wants_certificate, failure_);
  return because(Kind::no_agreement, failure_);
}

bool TlsClientSession::take(std::size_t bytes, Inbox& inbox) {
  constexpr std::byte kAlert{21};
  constexpr std::byte kHandshake{22};
  heard_tls_ = heard_tls_ || input_[0] == kHandshake || input_[0] == kAlert;
  ERR_clear_error();
  (void)BIO_write(SSL_get_rbio(ssl_.get()), input_.data(), static_cast<int>(bytes));
  // SSL_read_ex() also advances the handshake and responds to TLS control messages.
  while (true) {
    const ByteSpan room = inbox.room();
    std::size_t got = 0;
    const int result = SSL_read_ex(ssl_.get(), room.data(), room.size(), &got);
    if (result == 1) {
      inbox.filled(got);
      continue;
    }
    const int why = SSL_get_error(ssl_.get(), result);
    collect_output();
    if (why == SSL_ERROR_WANT_READ) return true;
    received_alert_ = ERR_GET_LIB(ERR_peek_error()) == ERR_LIB_SSL &&
                      ERR_GET_REASON(ERR_peek_error()) > SSL_AD_REASON_OFFSET &&
                      ERR_GET_REASON(ERR_peek_error()) <= SSL_AD_REASON_OFFSET + UINT8_MAX;
    failure_ = openssl_reason();
    errno = why == SSL_ERROR_ZERO_RETURN ? 0 : EPROTO;
    return false;
  }
}

bool TlsClientSession::say(ByteView bytes) {
  if (bytes.empty()) return true;
  ERR_clear_error();
  std::size_t said = 0;
  if (SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &said) != 1) {
    errno = EPROTO;
    return false;
  }
  collect_output();
  return true;
}

void TlsClientSession::collect_output() {
  BIO* const from = SSL_get_wbio(ssl_.get());
  const std::size_t fresh = BIO_ctrl_pending(from);
  if (fresh == 0) return;
  const std::size_t before = output_.size();
  output_.resize(before + fresh);
  (void)BIO_read(from, output_.data() + before, static_cast<int>(fresh));
}

void TlsClientSession::sent(std::size_t bytes) {
  sent_ += bytes;
  if (sent_ < output_.size()) return;
  output_.clear();
  sent_ = 0;
}

}  // namespace esc::client
