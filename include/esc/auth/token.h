// Tokens of OAuth: whose they are, once a key of their issuer has proved them (JWT, RFC 7519; JWS, RFC 7515;
// JWKS, RFC 7517). And the message of OAUTHBEARER that brings one (RFC 7628, KIP-255).
//
// Pure: the caller brings the time. Threading: any number of threads may use the same keys.
// parse_token_keys() and check_token() take up to some milliseconds: never on a data core.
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
// By which the clocks of issuer and nodes may differ.
inline constexpr WallMs kTokenSkewMs = 30'000;

// --- what a client sends ------------------------------------------------------------------------------

struct Bearer {
  std::string acts_for{};  // the authorization identity, as it was written; empty: for itself
  std::string token{};
};

// Refused with Errc::corruption: no OAUTHBEARER, or too long. No message has the token.
[[nodiscard]] Result<Bearer> parse_bearer(std::string_view message);

// --- what its issuer signs by -------------------------------------------------------------------------

struct TokenKey {
  enum class Kind : std::uint8_t { rsa, p256, p384, p521, ed25519 };
  Kind kind{};
  std::string id{};         // by which tokens name it; may be empty
  std::string algorithm{};  // the only one that it is for; empty: any of its kind
  std::shared_ptr<evp_pkey_st> key{};
};
using TokenKeys = std::vector<TokenKey>;

// A key that may sign tokens and cannot be used.
struct SkippedKey {
  std::string id{};
  std::string_view cause{};
  bool operator==(const SkippedKey&) const = default;
};

// Keys that prove no token, such as those for encryption, are passed over. Refused with
// Errc::invalid_argument: this is no JWKS, or none is left.
[[nodiscard]] Result<TokenKeys> parse_token_keys(std::string_view jwks,
                                                 std::vector<SkippedKey>* skipped = nullptr);

// --- whose it is --------------------------------------------------------------------------------------

struct TokenRules {
  std::string issuer{};
  std::string audience{};
  // A claim is a member of the token with exactly this name, or else a path such as realm_access.roles.
  std::string claim = "sub";          // has the name of the user
  std::string groups_claim{};         // has the user's groups; empty: tokens give no groups
  std::string prefix{};               // precedes the names of the user and of the groups
  bool needs_verified_email = false;  // rejects a token whose email_verified is present and not true
};

struct Token {
  std::string user{};
  WallMs ends = 0;                    // later than the time at which it was checked
  std::vector<std::string> groups{};  // names, ascending
  std::string issuer{};
};

// Refused with Errc::not_found: its key is not among these, and nothing else is wrong with it. Any other
// code: it will never do.
[[nodiscard]] Result<Token> check_token(std::string_view text, const TokenKeys& keys, const TokenRules& rules,
                                        WallMs now);

// Returns the token's iss without verifying the token, so that the caller can select keys and rules.
[[nodiscard]] std::string unverified_issuer(std::string_view text);

// --- OpenID Connect -----------------------------------------------------------------------------------

struct IdToken {
  std::string text{};
  std::string nonce{};                     // from the authorization request
  std::optional<std::string> user_info{};  // the UserInfo response, which supplies missing claims
};

// True if the ID token lacks a claim that check_id_token() would use.
[[nodiscard]] bool needs_user_info(std::string_view text, const TokenRules& rules);
// Adds the checks of OpenID Connect Core 3.1.3.7 and 5.3.2 to check_token(). The audience is the client id.
[[nodiscard]] Result<Token> check_id_token(const IdToken& token, const TokenKeys& keys,
                                           const TokenRules& rules, WallMs now);

}  // namespace esc::auth
