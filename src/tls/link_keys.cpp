#include "link_keys.h"

#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/ssl.h>

#include <string>

#include "esc/base/assert.h"
#include "esc/base/bytes.h"

namespace esc::tls {
namespace {

// The only one: a pre-shared key belongs to the hash of its cipher. Every processor that escd runs on has
// instructions for it.
constexpr std::array<unsigned char, 2> kLinkCipher{0x13, 0x01};
constexpr const char* kLinkCipherName = "TLS_AES_128_GCM_SHA256";

std::array<std::byte, 32> derive(std::string_view secret, std::string_view label) {
  std::array<std::byte, 32> result;
  unsigned int length = 0;
  const auto* const done = HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
                                reinterpret_cast<const unsigned char*>(label.data()), label.size(),
                                reinterpret_cast<unsigned char*>(result.data()), &length);
  ESC_ASSERT_MSG(done != nullptr && length == result.size(), "libcrypto cannot compute HMAC-SHA256");
  return result;
}

LinkKey key_of(std::string_view secret) {
  return {.key = derive(secret, "escd link key 1"), .identity = derive(secret, "escd link identity 1")};
}

// As if both sides had spoken before. The caller's; null when there is no memory.
SSL_SESSION* shared_session(SSL* ssl, const LinkKey& key) {
  const SSL_CIPHER* const cipher = SSL_CIPHER_find(ssl, kLinkCipher.data());
  SSL_SESSION* const session = SSL_SESSION_new();
  const bool made =
      cipher != nullptr && session != nullptr &&
      SSL_SESSION_set1_master_key(session, reinterpret_cast<const unsigned char*>(key.key.data()),
                                  key.key.size()) == 1 &&
      SSL_SESSION_set_cipher(session, cipher) == 1 &&
      SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) == 1;
  if (made) return session;
  SSL_SESSION_free(session);
  return nullptr;
}

const LinkKeys::Offer& offer_of(const SSL* ssl) {
  return *static_cast<const LinkKeys::Offer*>(SSL_CTX_get_app_data(SSL_get_SSL_CTX(ssl)));
}

int show_key(SSL* ssl, const EVP_MD*, const unsigned char** identity, std::size_t* length,
             SSL_SESSION** session) {
  const LinkKey& shown = offer_of(ssl).shown;
  *session = shared_session(ssl, shown);
  *identity = reinterpret_cast<const unsigned char*>(shown.identity.data());
  *length = shown.identity.size();
  return *session != nullptr ? 1 : 0;
}

// With no key the handshake goes on, and fails as there is no certificate either.
int find_key(SSL* ssl, const unsigned char* identity, std::size_t length, SSL_SESSION** session) {
  const LinkKey* const key = offer_of(ssl).known->find({reinterpret_cast<const char*>(identity), length});
  *session = key != nullptr ? shared_session(ssl, *key) : nullptr;
  return key == nullptr || *session != nullptr ? 1 : 0;
}

}  // namespace

bool set_link_groups(ssl_ctx_st* context, std::string_view preferred) {
  std::string groups = std::string(preferred) + ":P-256";
  if (SSL_CTX_set1_groups_list(context, groups.data()) == 1) return true;
  ERR_clear_error();
  return SSL_CTX_set1_groups_list(context, "P-256") == 1;
}

void LinkKeys::Free::operator()(ssl_ctx_st* context) const {
  SSL_CTX_free(context);
}

LinkKeys::LinkKeys(std::string_view secret, std::string_view previous) {
  offers_.push_back({.known = this, .shown = key_of(secret)});
  if (!previous.empty()) offers_.push_back({.known = this, .shown = key_of(previous)});
}

LinkKeys::~LinkKeys() = default;

const LinkKey* LinkKeys::find(std::string_view identity) const {
  for (const Offer& offer : offers_) {
    if (as_text(offer.shown.identity) == identity) return &offer.shown;
  }
  return nullptr;
}

ssl_ctx_st* LinkKeys::context(bool previous) {
  const std::size_t index = previous ? 1 : 0;
  ESC_ASSERT(index < offers_.size());
  std::unique_ptr<ssl_ctx_st, Free>& context = contexts_[index];
  if (context != nullptr) return context.get();
  ERR_clear_error();
  context.reset(SSL_CTX_new(TLS_method()));
  ESC_ASSERT_MSG(context != nullptr && SSL_CTX_set_min_proto_version(context.get(), TLS1_3_VERSION) == 1 &&
                     SSL_CTX_set_ciphersuites(context.get(), kLinkCipherName) == 1 &&
                     set_link_groups(context.get(), "X25519"),
                 "OpenSSL has no TLS 1.3 with AES-GCM and P-256 here");
  SSL_CTX_set_options(context.get(), SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(context.get(), 0);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  SSL_CTX_set_app_data(context.get(), &offers_[index]);
  SSL_CTX_set_psk_use_session_callback(context.get(), show_key);
  SSL_CTX_set_psk_find_session_callback(context.get(), find_key);
  return context.get();
}

}  // namespace esc::tls
