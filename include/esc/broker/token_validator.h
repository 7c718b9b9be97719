// The interface that validates SASL/OAUTHBEARER tokens. All cores of a node share one instance.
//
// Threading: any thread.
#pragma once

#include <string_view>

#include "esc/auth/token.h"

namespace esc::broker {

class TokenValidator {
 public:
  virtual ~TokenValidator() = default;
  // Validates the token with auth::check_token(), which is slow. Errc::not_found means that the signing key
  // is unknown. The validator then refreshes the issuer's keys, so a retry may succeed.
  [[nodiscard]] virtual Result<auth::Token> validate(std::string_view token, WallMs time) = 0;
  // Returns true if the issuer's keys have been refreshed since validate() first failed to find this token's
  // key. Call it after Errc::not_found.
  [[nodiscard]] virtual bool issuer_lacks_key(std::string_view token) = 0;
};

}  // namespace esc::broker
