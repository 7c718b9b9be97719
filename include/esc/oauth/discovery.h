// Parses the document in which a token issuer publishes its endpoints (OpenID Connect Discovery 1.0).
#pragma once

#include <string>
#include <string_view>

#include "esc/base/result.h"
#include "esc/oauth/issuer_config.h"

namespace esc::oauth {

// The HTTPS URLs of an issuer. `keys` is the URL of its signing keys (JWKS). The other URLs are set only if
// the issuer is used for single sign-on.
struct Endpoints {
  std::string keys{};
  std::string authorization{};
  std::string token{};
  std::string user_info{};  // may be empty
  // True if the client secret must be sent in the request body, because the token endpoint does not accept
  // HTTP Basic authentication.
  bool secret_in_body = false;
};

[[nodiscard]] std::string discovery_url(std::string_view issuer);
[[nodiscard]] Result<Endpoints> parse_discovery(std::string_view text, const IssuerConfig& config);

}  // namespace esc::oauth
