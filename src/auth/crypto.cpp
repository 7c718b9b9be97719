#include "crypto.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <algorithm>

#include "esc/base/assert.h"

namespace esc::auth {
namespace {

const EVP_MD* algorithm_of(Hash hash) {
  return hash == Hash::sha_512 ? EVP_sha512() : EVP_sha256();
}

std::string room_for_digest(Hash hash) {
  return std::string(static_cast<std::size_t>(EVP_MD_get_size(algorithm_of(hash))), '\0');
}

const unsigned char* octets(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}
unsigned char* octets_of(std::string& text) {
  return reinterpret_cast<unsigned char*>(text.data());
}

}  // namespace

std::string digest(Hash hash, std::string_view bytes) {
  std::string result = room_for_digest(hash);
  const int done =
      EVP_Digest(bytes.data(), bytes.size(), octets_of(result), nullptr, algorithm_of(hash), nullptr);
  ESC_ASSERT_MSG(done == 1, "libcrypto cannot compute SHA-2");
  return result;
}

std::string hmac(Hash hash, std::string_view key, std::string_view message) {
  std::string result = room_for_digest(hash);
  const auto* const done = HMAC(algorithm_of(hash), key.data(), static_cast<int>(key.size()), octets(message),
                                message.size(), octets_of(result), nullptr);
  ESC_ASSERT_MSG(done != nullptr, "libcrypto cannot compute HMAC");
  return result;
}

std::string pbkdf2(Hash hash, std::string_view password, std::string_view salt, std::int32_t iterations) {
  std::string result = room_for_digest(hash);
  const int done = PKCS5_PBKDF2_HMAC(password.data(), static_cast<int>(password.size()), octets(salt),
                                     static_cast<int>(salt.size()), std::max(iterations, 1),
                                     algorithm_of(hash), static_cast<int>(result.size()), octets_of(result));
  ESC_ASSERT_MSG(done == 1, "libcrypto cannot compute PBKDF2");
  return result;
}

bool same_secret(std::string_view a, std::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

std::optional<std::string> from_base64(std::string_view text) {
  auto bytes = esc::from_base64(text);
  if (bytes && to_base64(*bytes) != text) return std::nullopt;
  return bytes;
}

std::optional<std::string> from_base64url(std::string_view text) {
  if (text.find_first_of("+/=") != std::string_view::npos) return std::nullopt;
  std::string usual(text);
  std::ranges::replace(usual, '-', '+');
  std::ranges::replace(usual, '_', '/');
  usual.append((4 - usual.size() % 4) % 4, '=');
  return from_base64(usual);
}

}  // namespace esc::auth
