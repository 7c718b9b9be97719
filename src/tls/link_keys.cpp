#include "esc/tls/link_keys.h"

#include <openssl/err.h>
#include <openssl/hmac.h>
#include <openssl/ssl.h>

#include <string>

#include "esc/base/assert.h"
#include "esc/base/bytes.h"

namespace esc::tls {
namespace {

// Only one cipher suite is used, because a pre-shared key is bound to its suite's hash. Every supported
// processor accelerates this suite.
constexpr std::array<unsigned char, 2> kLinkCipher{0x13, 0x01};
constexpr const char* kLinkCipherName = "TLS_AES_128_GCM_SHA256";
// OpenSSL uses a pre-shared key only if its session id context equals that of the connection. A server that
// verifies certificates must have one.
constexpr std::array<unsigned char, 4> kSessionContext{'e', 's', 'c', 'd'};

std::array<std::byte, 32> derive(std::string_view secret, std::string_view label) {
  std::array<std::byte, 32> result;
  unsigned int length = 0;
  const auto* const done = HMAC(EVP_sha256(), secret.data(), static_cast<int>(secret.size()),
                                reinterpret_cast<const unsigned char*>(label.data()), label.size(),
                                reinterpret_cast<unsigned char*>(result.data()), &length);
  ESC_ASSERT_MSG(done != nullptr && length == result.size(), "libcrypto cannot compute HMAC-SHA256");
  return result;
}

LinkKey key_of(std::string_view secret, KeyUse use) {
  const std::string label = use == KeyUse::peer_links ? "escd link" : "escd internal client";
  return {.key = derive(secret, label + " key 1"), .identity = derive(secret, label + " identity 1")};
}

// Creates the SSL_SESSION that represents a pre-shared key. The caller owns it. Returns null if allocation
// fails.
SSL_SESSION* shared_session(SSL* ssl, const LinkKey& key) {
  const SSL_CIPHER* const cipher = SSL_CIPHER_find(ssl, kLinkCipher.data());
  SSL_SESSION* const session = SSL_SESSION_new();
  const bool made =
      cipher != nullptr && session != nullptr &&
      SSL_SESSION_set1_master_key(session, reinterpret_cast<const unsigned char*>(key.key.data()),
                                  key.key.size()) == 1 &&
      SSL_SESSION_set_cipher(session, cipher) == 1 &&
      SSL_SESSION_set1_id_context(session, kSessionContext.data(), kSessionContext.size()) == 1 &&
      SSL_SESSION_set_protocol_version(session, TLS1_3_VERSION) == 1;
  if (made) return session;
  SSL_SESSION_free(session);
  return nullptr;
}

// Asio uses a context's application data for itself, so the offer has a slot of its own.
int offer_slot() {
  static const int slot = SSL_CTX_get_ex_new_index(0, nullptr, nullptr, nullptr, nullptr);
  return slot;
}

void set_offer(SSL_CTX* context, const LinkKeys::Offer& offer) {
  ESC_ASSERT(SSL_CTX_set_ex_data(context, offer_slot(), const_cast<LinkKeys::Offer*>(&offer)) == 1);
  ESC_ASSERT(SSL_CTX_set_session_id_context(context, kSessionContext.data(), kSessionContext.size()) == 1);
}

const LinkKeys::Offer& offer_of(const SSL* ssl) {
  return *static_cast<const LinkKeys::Offer*>(SSL_CTX_get_ex_data(SSL_get_SSL_CTX(ssl), offer_slot()));
}

int show_key(SSL* ssl, const EVP_MD*, const unsigned char** identity, std::size_t* length,
             SSL_SESSION** session) {
  const LinkKey& shown = offer_of(ssl).shown;
  *session = shared_session(ssl, shown);
  *identity = reinterpret_cast<const unsigned char*>(shown.identity.data());
  *length = shown.identity.size();
  return *session != nullptr ? 1 : 0;
}

// If the key is unknown, the handshake goes on with the server's certificate, or fails without one.
int find_key(SSL* ssl, const unsigned char* identity, std::size_t length, SSL_SESSION** session) {
  const LinkKey* const key = offer_of(ssl).known->find({reinterpret_cast<const char*>(identity), length});
  *session = key != nullptr ? shared_session(ssl, *key) : nullptr;
  return key == nullptr || *session != nullptr ? 1 : 0;
}

// A server that presents a certificate does not have the pre-shared key.
int reject_certificate(X509_STORE_CTX* check, void*) {
  X509_STORE_CTX_set_error(check, X509_V_ERR_CERT_UNTRUSTED);
  return 0;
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

LinkKeys::LinkKeys(std::string_view secret, std::string_view previous, KeyUse use) {
  offers_.push_back({.known = this, .shown = key_of(secret, use)});
  if (!previous.empty()) offers_.push_back({.known = this, .shown = key_of(previous, use)});
}

LinkKeys::~LinkKeys() = default;

const LinkKey* LinkKeys::find(std::string_view identity) const {
  for (const Offer& offer : offers_) {
    if (as_text(offer.shown.identity) == identity) return &offer.shown;
  }
  return nullptr;
}

void LinkKeys::accept_in(ssl_ctx_st* server) const {
  set_offer(server, offers_.front());
  SSL_CTX_set_psk_find_session_callback(server, find_key);
}

bool LinkKeys::offer_in(ssl_ctx_st* client, bool previous) const {
  ESC_ASSERT(!previous || has_previous());
  set_offer(client, offers_[previous ? 1 : 0]);
  SSL_CTX_set_psk_use_session_callback(client, show_key);
  SSL_CTX_set_verify(client, SSL_VERIFY_PEER, nullptr);
  SSL_CTX_set_cert_verify_callback(client, reject_certificate, nullptr);
  return SSL_CTX_set_min_proto_version(client, TLS1_3_VERSION) == 1 &&
         SSL_CTX_set_ciphersuites(client, kLinkCipherName) == 1 && set_link_groups(client, "X25519");
}

ssl_ctx_st* LinkKeys::context(bool previous) {
  std::unique_ptr<ssl_ctx_st, Free>& context = contexts_[previous ? 1 : 0];
  if (context != nullptr) return context.get();
  ERR_clear_error();
  context.reset(SSL_CTX_new(TLS_method()));
  ESC_ASSERT(context != nullptr);
  accept_in(context.get());
  ESC_ASSERT_MSG(offer_in(context.get(), previous),
                 "the installed OpenSSL does not support TLS 1.3 with AES-GCM and P-256");
  SSL_CTX_set_options(context.get(), SSL_OP_NO_TICKET);
  SSL_CTX_set_num_tickets(context.get(), 0);
  SSL_CTX_set_session_cache_mode(context.get(), SSL_SESS_CACHE_OFF);
  return context.get();
}

}  // namespace esc::tls
