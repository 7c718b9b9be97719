// An Identity is a private key with its certificate chain. These functions load it, validate it and install
// it in an OpenSSL context.
#pragma once

#include "esc/base/units.h"
#include "esc/pki/key_store.h"

struct ssl_ctx_st;
struct ssl_st;

namespace esc::pki {

struct Identity {
  PrivateKey key{};
  // Starts with the key's own certificate. Each certificate is followed by that of its issuer.
  Certificates chain{};
  // Other valid certificates of the issuers in `chain`, such as cross-signed certificates.
  Certificates alternates{};
};

// Loads a private key and builds its certificate chain. The certificates may be in any order. If several
// certificates fit the same position in the chain, the first one that is valid at `now` is preferred.
[[nodiscard]] Result<Identity> read_identity(const KeyStore& certificates, const KeyStore& key, WallMs now);

// Checks that the certificate is valid at `now`. The error gives the subject and the date.
[[nodiscard]] Status check_validity(const Certificate& certificate, WallMs now);
// Checks the validity of the whole chain, and that a TLS server may use the certificate.
[[nodiscard]] Status check_for_server(const Identity& identity, WallMs now);
[[nodiscard]] bool is_issued_by(const Certificate& certificate, const Certificate& issuer);

[[nodiscard]] Status use_identity(ssl_ctx_st* context, const Identity& identity);
[[nodiscard]] Status use_identity(ssl_st* connection, const Identity& identity);
// Adds trusted CAs to the context. As in Java, each certificate is a trust anchor, even if it is not a root.
[[nodiscard]] Status trust(ssl_ctx_st* context, const Certificates& authorities);

}  // namespace esc::pki
