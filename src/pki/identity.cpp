#include "esc/pki/identity.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <utility>

#include "handles.h"

namespace esc::pki {
namespace {

bool has_begun(const Certificate& certificate, WallMs now) {
  return ASN1_TIME_cmp_time_t(X509_get0_notBefore(certificate.get()), now / 1000) <= 0;
}

bool is_valid_at(const Certificate& certificate, WallMs now) {
  return has_begun(certificate, now) &&
         ASN1_TIME_cmp_time_t(X509_get0_notAfter(certificate.get()), now / 1000) > 0;
}

// Removes and returns the first certificate that fits, or null. Its duplicates are removed too.
template <class Fits>
Certificate take_first(Certificates& pool, Fits fits) {
  const auto found = std::ranges::find_if(pool, fits);
  if (found == pool.end()) return nullptr;
  Certificate taken = *found;
  std::erase_if(pool, [&](const Certificate& each) { return X509_cmp(each.get(), taken.get()) == 0; });
  return taken;
}

void add_issuers(Identity& identity, Certificates pool, WallMs now) {
  Certificates& chain = identity.chain;
  while (!is_issued_by(chain.back(), chain.back())) {
    Certificate issuer =
        take_first(pool, [&](const Certificate& each) { return is_issued_by(chain.back(), each); });
    if (issuer == nullptr) break;
    chain.push_back(std::move(issuer));
  }
  const auto is_alternate = [&](const Certificate& each) {
    const auto names_it = [&](const Certificate& sent) {
      return X509_NAME_cmp(X509_get_issuer_name(sent.get()), X509_get_subject_name(each.get())) == 0;
    };
    return is_valid_at(each, now) &&
           (std::ranges::any_of(chain, names_it) || std::ranges::any_of(identity.alternates, names_it));
  };
  while (const Certificate alternate = take_first(pool, is_alternate))
    identity.alternates.push_back(alternate);
}

std::unexpected<Error> openssl_failure(const std::string& what) {
  const char* const reason = ERR_reason_error_string(ERR_peek_last_error());
  ERR_clear_error();
  return fail(Errc::invalid_argument, reason == nullptr ? what : what + " (" + reason + ")");
}

template <class Target, class Use>
Status install_identity(Target* target, const Identity& identity, Use use) {
  const auto issuers = own(sk_X509_new_null(), [](STACK_OF(X509) * all) { sk_X509_free(all); });
  for (std::size_t i = 1; i < identity.chain.size(); ++i)
    sk_X509_push(issuers.get(), identity.chain[i].get());
  for (const Certificate& each : identity.alternates) sk_X509_push(issuers.get(), each.get());
  if (use(target, identity.chain.front().get(), identity.key.get(), issuers.get(), 1) == 1) return {};
  return openssl_failure("the certificate cannot be used");
}

}  // namespace

Result<Identity> read_identity(const KeyStore& certificates, const KeyStore& key, WallMs now) {
  auto pool = read_certificates(certificates);
  if (!pool) return std::unexpected(pool.error());
  const auto keys = read_private_keys(key);
  if (!keys) return std::unexpected(keys.error());
  std::ranges::stable_partition(*pool, [now](const Certificate& each) { return is_valid_at(each, now); });
  const auto key_for = [&](const Certificate& certificate) {
    return std::ranges::find_if(*keys, [&](const PrivateKey& each) {
      return X509_check_private_key(certificate.get(), each.get()) == 1;
    });
  };
  const Certificate leaf =
      take_first(*pool, [&](const Certificate& each) { return key_for(each) != keys->end(); });
  if (leaf == nullptr)
    return reject(
        key,
        "has a key that does not match the certificate: use the key of the certificate's signing request");
  Identity identity{.key = *key_for(leaf), .chain = {leaf}};
  add_issuers(identity, std::move(*pool), now);
  ERR_clear_error();
  return identity;
}

Status check_validity(const Certificate& certificate, WallMs now) {
  if (is_valid_at(certificate, now)) return {};
  const bool expired = has_begun(certificate, now);
  const auto text = own(BIO_new(BIO_s_mem()), BIO_free);
  BIO_puts(text.get(), "the certificate ");
  X509_NAME_print_ex(text.get(), X509_get_subject_name(certificate.get()), 0, XN_FLAG_RFC2253);
  BIO_puts(text.get(), expired ? " expired at " : " is not yet valid: its validity begins at ");
  ASN1_TIME_print_ex(text.get(), (expired ? X509_get0_notAfter : X509_get0_notBefore)(certificate.get()),
                     ASN1_DTFLGS_ISO8601);
  std::string message(BIO_ctrl_pending(text.get()), '\0');
  BIO_read(text.get(), message.data(), static_cast<int>(message.size()));
  return fail(Errc::invalid_argument, std::move(message));
}

Status check_for_server(const Identity& identity, WallMs now) {
  for (const Certificate& each : identity.chain) {
    if (Status status = check_validity(each, now); !status) return status;
  }
  if (X509_check_purpose(identity.chain.front().get(), X509_PURPOSE_SSL_SERVER, 0) == 1) return {};
  return fail(Errc::invalid_argument,
              "the certificate's key usage excludes TLS servers: request one with serverAuth");
}

bool is_issued_by(const Certificate& certificate, const Certificate& issuer) {
  const bool issued =
      X509_NAME_cmp(X509_get_issuer_name(certificate.get()), X509_get_subject_name(issuer.get())) == 0 &&
      X509_verify(certificate.get(), X509_get0_pubkey(issuer.get())) == 1;
  ERR_clear_error();
  return issued;
}

Status use_identity(ssl_ctx_st* context, const Identity& identity) {
  return install_identity(context, identity, SSL_CTX_use_cert_and_key);
}

Status use_identity(ssl_st* connection, const Identity& identity) {
  return install_identity(connection, identity, SSL_use_cert_and_key);
}

Status trust(ssl_ctx_st* context, const Certificates& authorities) {
  X509_STORE* const trusted = SSL_CTX_get_cert_store(context);
  X509_STORE_set_flags(trusted, X509_V_FLAG_PARTIAL_CHAIN);
  for (const Certificate& each : authorities) {
    if (X509_STORE_add_cert(trusted, each.get()) != 1)
      return openssl_failure("a CA certificate cannot be used");
  }
  return {};
}

}  // namespace esc::pki
