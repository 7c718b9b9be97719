#include "esc/tls/credentials.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <string>
#include <utility>

#include "session.h"

namespace esc::tls {
namespace {

// The TLS 1.2 cipher suites with forward secrecy and AEAD. TLS 1.3 always provides both.
constexpr const char* kCiphers = "ECDHE+AESGCM+AES128:ECDHE+AESGCM:ECDHE+CHACHA20";

std::unexpected<Error> reject(const std::string& what) {
  const unsigned long code = ERR_peek_last_error();
  const char* const why = code == 0 ? nullptr : ERR_reason_error_string(code);
  ERR_clear_error();
  return fail(Errc::invalid_argument, why == nullptr ? what : what + " (" + why + ")");
}

// Moves AES-128-GCM to the front of the TLS 1.3 cipher suites, because it needs about a fifth less CPU time
// than AES-256-GCM. A suite that the system's OpenSSL configuration disables stays disabled.
bool prefer_aes_128(SSL_CTX* context) {
  std::string suites;
  const STACK_OF(SSL_CIPHER)* const enabled = SSL_CTX_get_ciphers(context);
  for (int i = 0; i < sk_SSL_CIPHER_num(enabled); ++i) {
    const SSL_CIPHER* const suite = sk_SSL_CIPHER_value(enabled, i);
    if (SSL_CIPHER_get_kx_nid(suite) != NID_kx_any) continue;  // a TLS 1.2 suite
    const bool first = SSL_CIPHER_get_id(suite) == TLS1_3_CK_AES_128_GCM_SHA256;
    suites.insert(first ? 0 : suites.size(), std::string(SSL_CIPHER_get_name(suite)) + ':');
  }
  if (!suites.empty()) suites.pop_back();
  return SSL_CTX_set_ciphersuites(context, suites.c_str()) == 1;
}

}  // namespace

void Credentials::Free::operator()(ssl_ctx_st* context) const {
  SSL_CTX_free(context);
}

Credentials::Credentials(std::shared_ptr<const LinkKeys> node_keys, Version min_version)
    : node_keys_(std::move(node_keys)), min_version_(min_version) {}
Credentials::~Credentials() = default;

Status Credentials::use(std::string_view certificate, std::string_view key, std::string_view client_cas) {
  const auto identity = pki::read_identity(
      {.name = "the certificate file", .bytes = std::string(certificate)},
      {.name = "the key file", .bytes = std::string(key), .password_setting = "tls.key_password_file"}, 0);
  if (!identity) return std::unexpected(identity.error());
  if (client_cas.empty()) return use(*identity, {});
  const auto cas = pki::read_certificates({.name = "the client CA file", .bytes = std::string(client_cas)});
  if (!cas) return std::unexpected(cas.error());
  return use(*identity, *cas);
}

Status Credentials::use(const pki::Identity& identity, const pki::Certificates& client_cas) {
  ERR_clear_error();
  std::unique_ptr<ssl_ctx_st, Free> context(SSL_CTX_new(TLS_server_method()));
  const int oldest = min_version_ == Version::tls_1_3 ? TLS1_3_VERSION : TLS1_2_VERSION;
  if (context == nullptr || SSL_CTX_set_min_proto_version(context.get(), oldest) != 1 ||
      SSL_CTX_set_cipher_list(context.get(), kCiphers) != 1 || !prefer_aes_128(context.get()))
    return reject("the installed OpenSSL does not support TLS 1.2 with AES-GCM");
  SSL_CTX_set_options(context.get(), SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET |
                                         SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
  SSL_CTX_set_num_tickets(context.get(), 0);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  // Releasing buffers saves 34 KiB per idle connection. NO_AUTO_CHAIN keeps the client CAs out of the
  // server's certificate chain.
  SSL_CTX_set_mode(context.get(), SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  if (Status status = pki::use_identity(context.get(), identity); !status) return status;
  if (Status status = pki::trust(context.get(), client_cas); !status) return status;
  for (const pki::Certificate& ca : client_cas) {
    if (SSL_CTX_add_client_CA(context.get(), ca.get()) != 1) return reject("a client CA cannot be used");
  }
  if (node_keys_ != nullptr) node_keys_->accept_in(context.get());
  ends_.store(end_of(SSL_CTX_get0_certificate(context.get())), std::memory_order_relaxed);
  contexts_.push_back(std::move(context));
  current_.store(contexts_.back().get(), std::memory_order_release);
  return {};
}

}  // namespace esc::tls
