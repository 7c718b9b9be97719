// Validates OAuth tokens against the issuers that a node trusts. A token's iss claim selects the issuer.
//
// Threading: any thread may use the object after start().
#pragma once

#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "esc/broker/token_validator.h"
#include "esc/oauth/issuer.h"

namespace esc::oauth {

class Issuers final : public broker::TokenValidator {
 public:
  Issuers(const std::vector<IssuerConfig>& configs, const std::string& data_dir, io::Files& files,
          obs::LogSource log, obs::Scope& metrics);

  // Reads the local files and changes none. Fails if a configured file cannot be used.
  [[nodiscard]] Status open();
  // Calls open() and starts a thread for each issuer. An unreachable issuer is not an error.
  [[nodiscard]] Status start(const std::function<void()>& prepare_thread);

  [[nodiscard]] std::deque<Issuer>& all() { return issuers_; }

  // Returns the issuer that the token's iss claim names. If none matches, returns the first issuer, whose
  // rules then reject the token. This function and the following ones require at least one issuer.
  [[nodiscard]] Issuer& issuer_of(std::string_view token);
  [[nodiscard]] Result<auth::Token> validate(std::string_view token, WallMs time) override;
  [[nodiscard]] bool issuer_lacks_key(std::string_view token) override;
  [[nodiscard]] Result<auth::Token> validate_id_token(Issuer& issuer, const auth::IdToken& token,
                                                      WallMs time);

 private:
  // Finishes a validation. If the signing key was unknown, calls Issuer::report_unknown_key().
  //
  // The function also prevents one issuer from impersonating the users of another. The names of an issuer's
  // users and user groups begin with its configured prefix. An issuer with the prefix "a-" could thus produce
  // names that belong to an issuer with the longer prefix "a-b-". A token with such a name is rejected.
  [[nodiscard]] Result<auth::Token> complete(Issuer& issuer, std::string_view text,
                                             Result<auth::Token> token);

  std::deque<Issuer> issuers_;
};

}  // namespace esc::oauth
