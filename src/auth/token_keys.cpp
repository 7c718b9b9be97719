// Converts the public keys of a JWKS to OpenSSL keys.
#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/param_build.h>

#include <algorithm>
#include <utility>

#include "crypto.h"
#include "esc/auth/token.h"
#include "esc/base/text.h"
#include "signature.h"
#include "token_json.h"

namespace esc::auth {
namespace {

constexpr std::size_t kTokenKeysMax = 64;
constexpr std::size_t kKeyIdBytesShown = 100;
// Shorter RSA keys are insecure, and longer ones make verification too slow.
constexpr int kRsaBitsMin = 2048;
constexpr int kRsaBitsMax = 8192;
constexpr int kRsaExponentBitsMax = 32;

using SharedKey = std::shared_ptr<evp_pkey_st>;
using BigNumber = std::unique_ptr<BIGNUM, void (*)(BIGNUM*)>;
using ParamBuilder = std::unique_ptr<OSSL_PARAM_BLD, void (*)(OSSL_PARAM_BLD*)>;
using KeyContext = std::unique_ptr<EVP_PKEY_CTX, void (*)(EVP_PKEY_CTX*)>;

// Returns null if OpenSSL rejects the parameters.
SharedKey make_key(const char* type, OSSL_PARAM_BLD* builder) {
  const std::unique_ptr<OSSL_PARAM, void (*)(OSSL_PARAM*)> params(OSSL_PARAM_BLD_to_param(builder),
                                                                  &OSSL_PARAM_free);
  const KeyContext context(EVP_PKEY_CTX_new_from_name(nullptr, type, nullptr), &EVP_PKEY_CTX_free);
  EVP_PKEY* key = nullptr;
  if (params == nullptr || context == nullptr || EVP_PKEY_fromdata_init(context.get()) != 1 ||
      EVP_PKEY_fromdata(context.get(), &key, EVP_PKEY_PUBLIC_KEY, params.get()) != 1)
    return nullptr;
  return {key, &EVP_PKEY_free};
}

// Decodes a base64url member, or returns an empty string. Some issuers add padding or use the standard
// alphabet.
std::string bytes_member(const Json& jwk, const std::string& name) {
  std::string text = text_member(jwk, name);
  while (text.ends_with('=')) text.pop_back();
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return from_base64url(text).value_or("");
}

// Some issuers drop the leading zeros of a coordinate, and some add a sign byte.
std::string coordinate_member(const Json& jwk, const std::string& name, std::size_t number_bytes) {
  std::string bytes = bytes_member(jwk, name);
  bytes.erase(0, bytes.find_first_not_of('\0'));
  return std::string(number_bytes - std::min(number_bytes, bytes.size()), '\0').append(bytes);
}

BigNumber number_of(const std::string& bytes) {
  return {BN_bin2bn(reinterpret_cast<const unsigned char*>(bytes.data()), static_cast<int>(bytes.size()),
                    nullptr),
          &BN_free};
}

SharedKey rsa_key(const Json& jwk) {
  const BigNumber modulus = number_of(bytes_member(jwk, "n"));
  const BigNumber exponent = number_of(bytes_member(jwk, "e"));
  if (modulus == nullptr || exponent == nullptr) return nullptr;
  const int bits = BN_num_bits(modulus.get());
  if (bits < kRsaBitsMin || bits > kRsaBitsMax || BN_num_bits(exponent.get()) > kRsaExponentBitsMax ||
      BN_is_odd(exponent.get()) == 0 || BN_is_one(exponent.get()) != 0)
    return nullptr;
  const ParamBuilder builder(OSSL_PARAM_BLD_new(), &OSSL_PARAM_BLD_free);
  if (builder == nullptr ||
      OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_N, modulus.get()) != 1 ||
      OSSL_PARAM_BLD_push_BN(builder.get(), OSSL_PKEY_PARAM_RSA_E, exponent.get()) != 1)
    return nullptr;
  return make_key("RSA", builder.get());
}

SharedKey curve_key(const Json& jwk, const char* curve, std::size_t number_bytes) {
  const std::string x = coordinate_member(jwk, "x", number_bytes);
  const std::string y = coordinate_member(jwk, "y", number_bytes);
  if (x.size() != number_bytes || y.size() != number_bytes) return nullptr;
  const std::string point = '\x04' + x + y;  // uncompressed point format
  const ParamBuilder builder(OSSL_PARAM_BLD_new(), &OSSL_PARAM_BLD_free);
  if (builder == nullptr ||
      OSSL_PARAM_BLD_push_utf8_string(builder.get(), OSSL_PKEY_PARAM_GROUP_NAME, curve, 0) != 1 ||
      OSSL_PARAM_BLD_push_octet_string(builder.get(), OSSL_PKEY_PARAM_PUB_KEY, point.data(), point.size()) !=
          1)
    return nullptr;
  return make_key("EC", builder.get());
}

SharedKey edwards_key(const Json& jwk) {
  const std::string x = bytes_member(jwk, "x");
  EVP_PKEY* const key = EVP_PKEY_new_raw_public_key(
      EVP_PKEY_ED25519, nullptr, reinterpret_cast<const unsigned char*>(x.data()), x.size());
  if (key == nullptr) return nullptr;
  return {key, &EVP_PKEY_free};
}

bool is_encryption_key(const Json& jwk) {
  return text_member(jwk, "use") == "enc";
}

// The error explains why the key cannot verify tokens.
std::expected<TokenKey, std::string_view> token_key(const Json& jwk) {
  using Kind = TokenKey::Kind;
  TokenKey made{.id = text_member(jwk, "kid"), .algorithm = text_member(jwk, "alg")};
  if (jwk.contains("use") && text_member(jwk, "use") != "sig") return std::unexpected("its use is not sig");
  const std::string type = text_member(jwk, "kty");
  const std::string curve = text_member(jwk, "crv");
  if (type == "RSA") {
    made.kind = Kind::rsa;
    made.key = rsa_key(jwk);
  } else if (type == "EC" && (curve == "P-256" || curve == "P-384" || curve == "P-521")) {
    made.kind = curve == "P-256" ? Kind::p256 : curve == "P-384" ? Kind::p384 : Kind::p521;
    made.key = curve_key(jwk, curve.c_str(), ecdsa_number_bytes(made.kind));
  } else if (type == "OKP" && curve == "Ed25519") {
    made.kind = Kind::ed25519;
    made.key = edwards_key(jwk);
  } else {
    return std::unexpected("its type is not RSA, P-256, P-384, P-521 or Ed25519");
  }
  ERR_clear_error();  // the error queue is shared with other code on this thread
  if (made.key == nullptr && made.kind == Kind::rsa)
    return std::unexpected("its n and e are not an RSA key of 2,048 to 8,192 bits");
  if (made.key == nullptr) return std::unexpected("its coordinates are not a point of its curve");
  const SignatureAlgorithm* const only = find_signature_algorithm(made.algorithm);
  if (!made.algorithm.empty() && (only == nullptr || only->kind != made.kind))
    return std::unexpected("its alg is not a supported signature algorithm for its type");
  return made;
}

}  // namespace

Result<TokenKeys> parse_token_keys(std::string_view jwks, std::vector<SkippedKey>* skipped) {
  if (jwks.size() > kTokenKeysBytesMax)
    return fail(Errc::invalid_argument, "the key set is larger than 256 KiB");
  const std::optional<Json> set = parse_object(jwks);
  const auto nonsense = [] {
    return fail(Errc::invalid_argument, R"(the text is not a key set (JWKS) of the form {"keys": [...]})");
  };
  if (!set) return nonsense();
  const auto all = set->find("keys");
  if (all == set->end() || !all->is_array()) return nonsense();
  TokenKeys keys;
  for (const Json& jwk : *all) {
    if (!jwk.is_object() || is_encryption_key(jwk)) continue;
    auto key = token_key(jwk);
    if (!key) {
      if (skipped != nullptr && skipped->size() < kTokenKeysMax)
        skipped->push_back(
            {.id = std::string(cut(text_member(jwk, "kid"), kKeyIdBytesShown)), .cause = key.error()});
      continue;
    }
    if (keys.size() == kTokenKeysMax)
      return fail(Errc::invalid_argument,
                  "the key set has more than " + std::to_string(kTokenKeysMax) + " signing keys");
    keys.push_back(std::move(*key));
  }
  if (keys.empty()) {
    return fail(Errc::invalid_argument,
                "the key set has no supported signing key (RSA with 2,048 to 8,192 bits, P-256, P-384, P-521 "
                "or Ed25519)");
  }
  return keys;
}

}  // namespace esc::auth
