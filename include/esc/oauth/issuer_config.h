// The settings of one token issuer. escd.toml(5) describes each of them under [oauth].
#pragma once

#include <string>

namespace esc::oauth {

struct IssuerConfig {
  std::string name = "SSO";
  std::string issuer{};
  std::string audience{};
  std::string jwks_file{};
  std::string jwks_url{};
  std::string claim = "sub";
  std::string groups_claim{};
  std::string prefix{};
  std::string ca_file{};
  std::string proxy{};
  std::string proxy_credentials_file{};
  std::string client_id{};
  std::string client_secret_file{};
  std::string scopes = "openid profile email";
  bool is_listed = false;  // true if the settings come from the list oauth.issuers

  [[nodiscard]] bool offers_login() const { return !client_id.empty(); }
  [[nodiscard]] bool needs_discovery() const {
    return offers_login() || (jwks_file.empty() && jwks_url.empty());
  }
  // Returns the full configuration key of a setting, for error messages.
  [[nodiscard]] std::string key(const std::string& setting) const {
    return is_listed ? "oauth.issuers[" + name + "]." + setting : "oauth." + setting;
  }
  bool operator==(const IssuerConfig&) const = default;
};

}  // namespace esc::oauth
