// Validates OAuth tokens against their issuer's keys and extracts the user (JWT, RFC 7519; JWS, RFC 7515;
// JWKS, RFC 7517). Also parses the SASL OAUTHBEARER message that carries a token (RFC 7628, KIP-255).
//
// The caller supplies the time. Threading: any number of threads may use the same keys. parse_token_keys()
// and check_token() can take milliseconds, so never call them on a data core (an event loop thread that
// serves Kafka requests).
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/base/result.h"
#include "esc/base/units.h"

struct evp_pkey_st;

namespace esc::auth {

inline constexpr std::size_t kTokenBytesMax = 16 * 1024;
inline constexpr std::size_t kTokenKeysBytesMax = 256 * 1024;
// The tolerated clock skew between the issuer and a node.
inline constexpr WallMs kTokenSkewMs = 30'000;

// --- OAUTHBEARER message ---

struct Bearer {
  std::string acts_for{};  // the authorization identity as sent; empty if the user acts as itself
  std::string token{};
};

// Fails with Errc::corruption if the message is malformed or too long. Error messages never contain the
// token.
[[nodiscard]] Result<Bearer> parse_bearer(std::string_view message);

// --- Issuer keys ---

struct TokenKey {
  enum class Kind : std::uint8_t { rsa, p256, p384, p521, ed25519 };
  Kind kind{};
  std::string id{};         // the key id (kid); may be empty
  std::string algorithm{};  // the only permitted algorithm; if empty, any algorithm for `kind` is permitted
  std::shared_ptr<evp_pkey_st> key{};
};
using TokenKeys = std::vector<TokenKey>;

// A signing key in the JWKS that the server cannot use.
struct SkippedKey {
  std::string id{};
  std::string_view cause{};
  bool operator==(const SkippedKey&) const = default;
};

// Parses a JWKS and skips keys that cannot verify tokens, such as encryption keys. Fails with
// Errc::invalid_argument if the JWKS is malformed or has no usable key.
[[nodiscard]] Result<TokenKeys> parse_token_keys(std::string_view jwks,
                                                 std::vector<SkippedKey>* skipped = nullptr);

// --- Token validation ---

struct TokenRules {
  std::string issuer{};
  std::string audience{};
  // The next two fields name claims. A name is first looked up as a top-level JSON member of the token. If
  // there is no such member, the name is read as a dotted path, such as realm_access.roles.
  std::string claim = "sub";          // the claim that holds the user name
  std::string groups_claim{};         // the claim that holds the user groups; if empty, none are read
  std::string prefix{};               // prepended to the names of the user and the user groups
  bool needs_verified_email = false;  // rejects a token whose email_verified is present and not true
};

struct Token {
  std::string user{};
  WallMs ends = 0;                    // expiration time; always later than the time of validation
  std::vector<std::string> groups{};  // names of the user groups, sorted
  std::string issuer{};
};

// Validates a token. Fails with Errc::not_found if the only problem is that the signing key is missing from
// `keys`. Only after this error is it useful to refresh the keys and try again.
[[nodiscard]] Result<Token> check_token(std::string_view text, const TokenKeys& keys, const TokenRules& rules,
                                        WallMs now);

// Returns the token's issuer (the `iss` claim) without verifying the token. The caller uses the issuer to
// select the keys and the rules.
[[nodiscard]] std::string unverified_issuer(std::string_view text);

// --- OpenID Connect -----------------------------------------------------------------------------------

struct IdToken {
  std::string text{};
  std::string nonce{};                     // from the authorization request
  std::optional<std::string> user_info{};  // the UserInfo response, which supplies missing claims
};

// True if the ID token lacks a claim that check_id_token() would use.
[[nodiscard]] bool needs_user_info(std::string_view text, const TokenRules& rules);
// Validates an ID token like check_token(), and also applies sections 3.1.3.7 and 5.3.2 of OpenID Connect
// Core. `rules.audience` must be the OAuth client id.
[[nodiscard]] Result<Token> check_id_token(const IdToken& token, const TokenKeys& keys,
                                           const TokenRules& rules, WallMs now);

}  // namespace esc::auth
