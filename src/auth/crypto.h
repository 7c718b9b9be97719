// What OpenSSL computes for this module.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "esc/auth/credential.h"

namespace esc::auth {

[[nodiscard]] std::string digest(Hash hash, std::string_view bytes);
[[nodiscard]] std::string hmac(Hash hash, std::string_view key, std::string_view message);
[[nodiscard]] std::string pbkdf2(Hash hash, std::string_view password, std::string_view salt,
                                 std::int32_t iterations);

// What a client proves that it knows. A server keeps its digest only.
[[nodiscard]] inline std::string client_key(Hash hash, std::string_view salted) {
  return hmac(hash, salted, "Client Key");
}

// RFC 4648, section 4: with padding, without line ends.
[[nodiscard]] std::string to_base64(std::string_view bytes);
// Nothing: to_base64() writes no such text.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);
// The same of section 5, which tokens have: two other letters, and no padding.
[[nodiscard]] std::optional<std::string> from_base64url(std::string_view text);

}  // namespace esc::auth
