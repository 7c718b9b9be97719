// The console's OpenID Connect login: the authorization code flow with PKCE (RFC 7636).
//
// A node stores nothing about a login in progress, so any node can finish it. The OAuth `state` parameter
// carries a signature that binds it to one browser, one issuer (identity provider) and one redirect URI. The
// code verifier and the nonce are HMACs of that state. docs/decisions/0045-single-sign-on.md has the reasons.
// Threading: the server's thread.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "../names.h"
#include "esc/async/semaphore.h"
#include "esc/http/site.h"
#include "esc/oauth/issuer.h"
#include "esc/ops/https_get.h"

namespace esc::http {

// The values that must be the same at the start and at the end of a login.
struct SsoAttempt {
  oauth::Issuer* issuer = nullptr;
  std::string redirect_uri{};
  std::string browser{};  // A random value that identifies the browser, which stores it in a cookie.
};

class SingleSignOn {
 public:
  // `options` and `nodes` outlive this object. All nodes have the same `key`.
  SingleSignOn(const SiteOptions& options, Kafka& nodes, std::string key);

  // Returns the issuers that can be used for a console login, which are those configured with an OAuth client
  // id.
  [[nodiscard]] std::vector<oauth::Issuer*> issuers() const;
  // Returns the URL of the issuer's login page.
  [[nodiscard]] Task<Outcome<std::string>> begin(const SsoAttempt& attempt);
  // Fails unless begin() has recently made this state for the same attempt.
  [[nodiscard]] Outcome<void> check_state(const SsoAttempt& attempt, std::string_view state) const;
  // Exchanges the authorization code for an ID token and validates the token. `state` must have passed
  // check_state().
  [[nodiscard]] Task<Outcome<auth::Token>> finish(const SsoAttempt& attempt, const std::string& state,
                                                  const std::string& code);

 private:
  [[nodiscard]] std::string derive(std::string_view purpose, std::string_view text) const;
  [[nodiscard]] std::string signed_state(const SsoAttempt& attempt, std::string_view head) const;
  [[nodiscard]] Task<std::shared_ptr<const oauth::Provider>> provider_of(oauth::Issuer& issuer);
  // Sends a request to the issuer and returns the response body. Fails unless the HTTP status is 200.
  // `endpoint` names the endpoint in error messages.
  [[nodiscard]] Task<Outcome<std::string>> send(std::string_view endpoint, const ops::HttpsCall& call);

  const SiteOptions& options_;
  Kafka& nodes_;
  const std::string key_;
  async::Semaphore requests_;
};

// Describes an error response of an issuer (RFC 6749, 4.1.2.1 and 5.2).
[[nodiscard]] std::string issuer_error_text(std::string_view error, std::string_view description);

}  // namespace esc::http
