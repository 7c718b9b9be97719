// The algorithms by which a token may be signed.
#pragma once

#include <string_view>

#include "esc/auth/token.h"

namespace esc::auth {

struct SignatureAlgorithm {
  std::string_view name;  // RFC 7518, 8037
  TokenKey::Kind kind;
  const char* digest = nullptr;  // null: the algorithm has its own
  bool pss = false;
};

// Null: none of those that count. `none` and the HS family, whose keys are secrets of others, never do.
[[nodiscard]] const SignatureAlgorithm* find_signature_algorithm(std::string_view name);

// The length of a coordinate, and of each number of a signature. 0: the kind is not ECDSA.
[[nodiscard]] std::size_t ecdsa_number_bytes(TokenKey::Kind kind);

// The key is of the algorithm's kind.
[[nodiscard]] bool is_signed_by(const TokenKey& key, const SignatureAlgorithm& algorithm,
                                std::string_view text, std::string_view signature);

}  // namespace esc::auth
