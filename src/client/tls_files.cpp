#include "tls_files.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <utility>

#include "esc/base/wall_clock.h"
#include "esc/client/small_file.h"

namespace esc::client {
namespace {

constexpr std::size_t kStoreMebibytesMax = 16;

// `store` supplies the passwords, and the name for inline PEM.
Result<pki::KeyStore> read_store(const StoreSource& source, pki::KeyStore store) {
  store.bytes = source.pem;
  if (!source.pem.empty()) return store;
  auto bytes = read_small_file(source.path, kStoreMebibytesMax);
  if (!bytes) return std::unexpected(bytes.error());
  store.name = source.path;
  store.bytes = std::move(*bytes);
  return store;
}

}  // namespace

Status load_trust_store(ssl_ctx_st* context, const StoreSource& source, const std::string& password) {
  if (source.empty()) {
    (void)SSL_CTX_set_default_verify_paths(context);
    ERR_clear_error();
    return {};
  }
  const auto store = read_store(source, {.name = "the inline trust store",
                                         .password = password,
                                         .password_setting = "ssl.truststore.password"});
  if (!store) return std::unexpected(store.error());
  const auto authorities = pki::read_certificates(*store);
  if (!authorities) return std::unexpected(authorities.error());
  return pki::trust(context, *authorities);
}

Status load_client_certificate(ssl_st* connection, const ClientCertificate& certificate) {
  const pki::KeyStore settings{.name = "the inline key store",
                               .password = certificate.store_password,
                               .key_password = certificate.key_password,
                               .password_setting = "ssl.keystore.password or ssl.key.password"};
  const auto chain = read_store(certificate.chain, settings);
  if (!chain) return std::unexpected(chain.error());
  const auto key = read_store(certificate.key, settings);
  if (!key) return std::unexpected(key.error());
  const auto identity = pki::read_identity(*chain, *key, wall_ms());
  if (!identity) return std::unexpected(identity.error());
  return pki::use_identity(connection, *identity);
}

}  // namespace esc::client
