// An issuer of tokens: it has a key of each kind, and signs whatever a test wants.
#pragma once

#include <openssl/bn.h>
#include <openssl/core_names.h>
#include <openssl/ec.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

#include <algorithm>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "../../src/auth/crypto.h"
#include "esc/auth/token.h"

namespace esc::auth::test {

inline std::string to_base64url(std::string_view bytes) {
  std::string text = to_base64(bytes);
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  while (text.ends_with('=')) text.pop_back();
  return text;
}

// In so many bytes; 0: as few as it takes.
inline std::string bytes_of(const BIGNUM* number, int size = 0) {
  std::string bytes(static_cast<std::size_t>(size == 0 ? BN_num_bytes(number) : size), '\0');
  BN_bn2binpad(number, reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(bytes.size()));
  return bytes;
}

class SigningKey {
 public:
  // RSA, P-256, P-384, P-521 or ED25519.
  explicit SigningKey(std::string kind, std::string id = "k", std::size_t rsa_bits = 2048)
      : kind_(std::move(kind)), id_(std::move(id)), key_(make(kind_, rsa_bits), &EVP_PKEY_free) {}

  // As a JWKS has it. `more`: members behind these, from a comma on.
  [[nodiscard]] std::string jwk(const std::string& more = {}) const {
    std::string parts;
    if (kind_ == "RSA") {
      parts = R"("kty":"RSA","n":")" + number(OSSL_PKEY_PARAM_RSA_N) + R"(","e":")" +
              number(OSSL_PKEY_PARAM_RSA_E) + '"';
    } else if (kind_ == "ED25519") {
      std::string bytes(32, '\0');
      std::size_t size = bytes.size();
      EVP_PKEY_get_raw_public_key(key_.get(), reinterpret_cast<unsigned char*>(bytes.data()), &size);
      parts = R"("kty":"OKP","crv":"Ed25519","x":")" + to_base64url(bytes) + '"';
    } else {
      parts = R"("kty":"EC","crv":")" + kind_ + R"(","x":")" +
              number(OSSL_PKEY_PARAM_EC_PUB_X, number_bytes()) + R"(","y":")" +
              number(OSSL_PKEY_PARAM_EC_PUB_Y, number_bytes()) + '"';
    }
    return R"({"kid":")" + id_ + "\"," + parts + more + "}";
  }

  // `header`: instead of the usual one.
  [[nodiscard]] std::string token(const std::string& algorithm, const std::string& claims,
                                  std::string header = {}) const {
    if (header.empty()) header = R"({"typ":"JWT","alg":")" + algorithm + R"(","kid":")" + id_ + "\"}";
    const std::string text = to_base64url(header) + "." + to_base64url(claims);
    return text + "." + to_base64url(sign(algorithm, text));
  }

 private:
  static EVP_PKEY* make(const std::string& kind, std::size_t rsa_bits) {
    if (kind == "RSA") return EVP_PKEY_Q_keygen(nullptr, nullptr, "RSA", rsa_bits);
    if (kind == "ED25519") return EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519");
    return EVP_PKEY_Q_keygen(nullptr, nullptr, "EC", kind.c_str());
  }
  [[nodiscard]] int number_bytes() const { return kind_ == "P-256" ? 32 : kind_ == "P-384" ? 48 : 66; }
  [[nodiscard]] std::string number(const char* name, int size = 0) const {
    BIGNUM* found = nullptr;
    EVP_PKEY_get_bn_param(key_.get(), name, &found);
    const std::string bytes = bytes_of(found, size);
    BN_free(found);
    return to_base64url(bytes);
  }
  [[nodiscard]] std::string sign(const std::string& algorithm, const std::string& text) const {
    const std::string digest = "SHA" + algorithm.substr(2);
    const std::unique_ptr<EVP_MD_CTX, void (*)(EVP_MD_CTX*)> context(EVP_MD_CTX_new(), &EVP_MD_CTX_free);
    EVP_PKEY_CTX* options = nullptr;
    EVP_DigestSignInit_ex(context.get(), &options, kind_ == "ED25519" ? nullptr : digest.c_str(), nullptr,
                          nullptr, key_.get(), nullptr);
    if (algorithm.starts_with("PS")) {
      EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING);
      EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST);
    }
    std::string signature(1024, '\0');
    std::size_t size = signature.size();
    EVP_DigestSign(context.get(), reinterpret_cast<unsigned char*>(signature.data()), &size,
                   reinterpret_cast<const unsigned char*>(text.data()), text.size());
    signature.resize(size);
    return kind_.starts_with("P-") ? plain(signature) : signature;
  }
  // Both numbers of an ECDSA signature, as tokens have them.
  [[nodiscard]] std::string plain(const std::string& der) const {
    const auto* at = reinterpret_cast<const unsigned char*>(der.data());
    ECDSA_SIG* const pair = d2i_ECDSA_SIG(nullptr, &at, static_cast<long>(der.size()));
    const std::string both =
        bytes_of(ECDSA_SIG_get0_r(pair), number_bytes()) + bytes_of(ECDSA_SIG_get0_s(pair), number_bytes());
    ECDSA_SIG_free(pair);
    return both;
  }

  std::string kind_;
  std::string id_;
  std::unique_ptr<EVP_PKEY, void (*)(EVP_PKEY*)> key_;
};

inline std::string jwks_of(const std::string& keys) {
  return R"({"keys":[)" + keys + "]}";
}

}  // namespace esc::auth::test
