// The supported JWT signature algorithms, and signature verification.
#pragma once

#include <string_view>

#include "esc/auth/token.h"

namespace esc::auth {

struct SignatureAlgorithm {
  std::string_view name;  // RFC 7518, 8037
  TokenKey::Kind kind;
  const char* digest = nullptr;  // null if the algorithm has a built-in digest
  bool pss = false;
};

// Returns null if the algorithm is not supported. `none` and the HS family, which needs a shared secret, are
// excluded on purpose.
[[nodiscard]] const SignatureAlgorithm* find_signature_algorithm(std::string_view name);

// Returns the size of a coordinate and of each signature component (r and s), or 0 if the kind is not ECDSA.
[[nodiscard]] std::size_t ecdsa_number_bytes(TokenKey::Kind kind);

// Returns true if the signature is valid. The key must be of the algorithm's kind.
[[nodiscard]] bool is_signed_by(const TokenKey& key, const SignatureAlgorithm& algorithm,
                                std::string_view text, std::string_view signature);

}  // namespace esc::auth
