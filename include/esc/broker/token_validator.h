// Who knows the tokens of OAUTHBEARER: the node has one, for all its cores.
//
// Threading: any thread.
#pragma once

#include <string_view>

#include "esc/auth/token.h"

namespace esc::broker {

class TokenValidator {
 public:
  virtual ~TokenValidator() = default;
  // As auth::check_token(), and as slow. After Errc::not_found it looks whether the issuer has new keys: the
  // same token may be good a moment later.
  [[nodiscard]] virtual Result<auth::Token> validate(std::string_view token, WallMs time) = 0;
  // After Errc::not_found: true if the issuer's keys were read after the token's key was first missed.
  [[nodiscard]] virtual bool issuer_lacks_key(std::string_view token) = 0;
};

}  // namespace esc::broker
