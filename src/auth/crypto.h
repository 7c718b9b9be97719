// Wrappers for the OpenSSL hash functions and base64 codecs that authentication uses.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "esc/auth/credential.h"
#include "esc/base/base64.h"

namespace esc::auth {

[[nodiscard]] std::string digest(Hash hash, std::string_view bytes);
[[nodiscard]] std::string hmac(Hash hash, std::string_view key, std::string_view message);
[[nodiscard]] std::string pbkdf2(Hash hash, std::string_view password, std::string_view salt,
                                 std::int32_t iterations);

// Returns SCRAM's ClientKey, whose possession the client proves. The server stores only its digest.
[[nodiscard]] inline std::string client_key(Hash hash, std::string_view salted) {
  return hmac(hash, salted, "Client Key");
}

// Returns nullopt unless the text is exactly what to_base64() would produce.
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);
// Decodes unpadded base64url (RFC 4648, section 5), which tokens use, with the same strictness.
[[nodiscard]] std::optional<std::string> from_base64url(std::string_view text);

}  // namespace esc::auth
