#include "signature.h"

#include <openssl/ecdsa.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <array>
#include <memory>
#include <string>

namespace esc::auth {
namespace {

using SignerKind = TokenKey::Kind;

constexpr std::array<SignatureAlgorithm, 11> kSignatureAlgorithms = {{
    {"RS256", SignerKind::rsa, "SHA256"},
    {"RS384", SignerKind::rsa, "SHA384"},
    {"RS512", SignerKind::rsa, "SHA512"},
    {"PS256", SignerKind::rsa, "SHA256", true},
    {"PS384", SignerKind::rsa, "SHA384", true},
    {"PS512", SignerKind::rsa, "SHA512", true},
    {"ES256", SignerKind::p256, "SHA256"},
    {"ES384", SignerKind::p384, "SHA384"},
    {"ES512", SignerKind::p521, "SHA512"},
    {"EdDSA", SignerKind::ed25519},
    {"Ed25519", SignerKind::ed25519},
}};

const unsigned char* signed_octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

// Converts a JWS ECDSA signature (fixed-length r and s, concatenated) to the DER that OpenSSL expects.
// Returns an empty string on failure.
std::string der_of(std::string_view signature, std::size_t number_bytes) {
  if (signature.size() != 2 * number_bytes) return {};
  const auto bytes = static_cast<int>(number_bytes);
  const std::unique_ptr<ECDSA_SIG, void (*)(ECDSA_SIG*)> pair(ECDSA_SIG_new(), &ECDSA_SIG_free);
  BIGNUM* const r = BN_bin2bn(signed_octets(signature), bytes, nullptr);
  BIGNUM* const s = BN_bin2bn(signed_octets(signature.substr(number_bytes)), bytes, nullptr);
  if (pair == nullptr || ECDSA_SIG_set0(pair.get(), r, s) != 1) {  // takes ownership only on success
    BN_free(r);
    BN_free(s);
    return {};
  }
  const int size = i2d_ECDSA_SIG(pair.get(), nullptr);
  if (size <= 0) return {};
  std::string der(static_cast<std::size_t>(size), '\0');
  auto* out = reinterpret_cast<unsigned char*>(der.data());
  i2d_ECDSA_SIG(pair.get(), &out);
  return der;
}

bool verify_signature(const TokenKey& key, const SignatureAlgorithm& algorithm, std::string_view text,
                      std::string_view signature) {
  const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
  EVP_PKEY_CTX* options = nullptr;  // owned by `context`
  if (context == nullptr || EVP_DigestVerifyInit_ex(context.get(), &options, algorithm.digest, nullptr,
                                                    nullptr, key.key.get(), nullptr) != 1)
    return false;
  if (algorithm.pss && (EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) <= 0 ||
                        EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) <= 0))
    return false;
  return EVP_DigestVerify(context.get(), signed_octets(signature), signature.size(), signed_octets(text),
                          text.size()) == 1;
}

}  // namespace

const SignatureAlgorithm* find_signature_algorithm(std::string_view name) {
  const auto found = std::ranges::find(kSignatureAlgorithms, name, &SignatureAlgorithm::name);
  return found == kSignatureAlgorithms.end() ? nullptr : &*found;
}

std::size_t ecdsa_number_bytes(TokenKey::Kind kind) {
  switch (kind) {
    case SignerKind::p256: return 32;
    case SignerKind::p384: return 48;
    case SignerKind::p521: return 66;
    default: return 0;
  }
}

bool is_signed_by(const TokenKey& key, const SignatureAlgorithm& algorithm, std::string_view text,
                  std::string_view signature) {
  std::string der;
  if (const std::size_t number_bytes = ecdsa_number_bytes(key.kind); number_bytes != 0) {
    der = der_of(signature, number_bytes);
    signature = der;
  }
  const bool fits = !signature.empty() && verify_signature(key, algorithm, text, signature);
  ERR_clear_error();  // TLS code reads the same thread-local error queue
  return fits;
}

}  // namespace esc::auth
