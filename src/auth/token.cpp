#include "esc/auth/token.h"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <optional>

#include "crypto.h"
#include "esc/auth/credential.h"
#include "esc/auth/user_group.h"
#include "esc/base/saved_text.h"
#include "esc/base/text.h"
#include "signature.h"
#include "token_json.h"

namespace esc::auth {
namespace {

constexpr std::size_t kBearerBytesMax = kTokenBytesMax + 4096;  // leaves space for client extensions
constexpr std::size_t kClaimBytesShown = 100;
constexpr double kSecondsMax = 1e12;

std::unexpected<Error> no_token(std::string why) {
  return fail(Errc::invalid_argument, std::move(why));
}

std::string named(const std::string& claim) {
  return claim.empty() ? "none" : shown(cut(claim, kClaimBytesShown));
}

// --- claims -------------------------------------------------------------------------------------------

// Returns nullopt if the claim is missing or is not a valid time.
std::optional<WallMs> time_claim(const Json& claims, const char* name) {
  const auto found = claims.find(name);
  if (found == claims.end() || !found->is_number()) return std::nullopt;
  const auto seconds = found->get<double>();
  if (std::isnan(seconds) || seconds < 0 || seconds > kSecondsMax) return std::nullopt;
  return static_cast<WallMs>(seconds * 1000);
}

bool is_early(const Json& claims, const char* name, WallMs now) {
  return claims.contains(name) && time_claim(claims, name).value_or(INT64_MAX) > now + kTokenSkewMs;
}

bool is_for(const Json& claims, const std::string& audience) {
  const auto told = claims.find("aud");
  if (told == claims.end()) return false;
  const auto is_it = [&audience](const Json& each) {
    return each.is_string() && each.get_ref<const std::string&>() == audience;
  };
  return told->is_array() ? std::any_of(told->begin(), told->end(), is_it) : is_it(*told);
}

// Returns null if the token lacks the claim. The names of members can contain dots, as URLs do.
template <class Object>
Object* find_claim(Object& object, std::string_view path) {
  if (const auto whole = object.find(path); whole != object.end()) return &*whole;
  for (std::size_t dot = path.find('.'); dot != std::string_view::npos; dot = path.find('.', dot + 1)) {
    const auto inner = object.find(path.substr(0, dot));
    if (inner == object.end()) continue;
    if (Object* const found = find_claim(*inner, path.substr(dot + 1))) return found;
  }
  return nullptr;
}

// An incomplete list would evade the DENY ACLs of the missing groups, so the token is rejected instead.
Result<std::vector<std::string>> read_groups(const Json& claims, const TokenRules& rules) {
  const std::string& claim = rules.groups_claim;
  std::vector<std::string> names;
  if (claim.empty()) return names;
  // OpenID Connect Core, 5.6.2. Microsoft Entra ID does this above 200 groups.
  const auto elsewhere = claims.find("_claim_names");
  if (elsewhere != claims.end() && elsewhere->contains(claim))
    return no_token("the token refers to another server for its groups: make the issuer send fewer groups");
  const Json* const found = find_claim(claims, claim);
  if (found == nullptr) return names;
  if (found->size() > kGroupsOfTokenMax)
    return no_token("the token has more than 1,000 groups: make the issuer send fewer groups");
  // Iterating over a JSON string yields that string, and iterating over null yields nothing.
  if (found->is_object() ||
      !std::all_of(found->begin(), found->end(), [](const Json& each) { return each.is_string(); }))
    return no_token("the claim that oauth.groups_claim names is neither a string nor an array of strings");
  for (const Json& each : *found) {
    // An ACL for an invalid name has no effect, so such a group changes no decision.
    std::string name = rules.prefix + each.get<std::string>();
    if (check_group_name(name)) names.push_back(std::move(name));
  }
  std::ranges::sort(names);
  names.erase(std::ranges::unique(names).begin(), names.end());
  if (encode_names(names).size() > kGroupBytesOfTokenMax)
    return no_token("the names of the token's groups exceed 12 KiB: make the issuer send fewer groups");
  return names;
}

Result<Token> read_claims(const Json& claims, const TokenRules& rules, WallMs now) {
  const std::string issuer = text_member(claims, "iss");
  if (issuer.empty() || issuer != rules.issuer)
    return no_token("the token's issuer does not match oauth.issuer: " + named(issuer));
  if (rules.audience.empty() || !is_for(claims, rules.audience))
    return no_token("the token's audience does not match oauth.audience");
  const std::optional<WallMs> ends = time_claim(claims, "exp");
  if (!ends) return no_token("the token has no valid expiration time (exp)");
  if (*ends + kTokenSkewMs <= now) return no_token("the token has expired");
  if (is_early(claims, "nbf", now) || is_early(claims, "iat", now))
    return no_token("the token is not valid yet; compare the clocks of the issuer and this node");
  const Json* const subject = find_claim(claims, rules.claim);
  std::string user = subject != nullptr && subject->is_string() ? subject->get<std::string>() : "";
  if (user.empty()) return no_token("the token has no user in the claim that oauth.claim names");
  // Some issuers send this boolean as a string.
  const auto verified = claims.find("email_verified");
  if (rules.needs_verified_email && verified != claims.end() && *verified != true && *verified != "true")
    return no_token("the issuer has not verified the user's email address");
  user = rules.prefix + user;
  if (user.size() > kNameBytesMax) return no_token("the name of the token's user is too long");
  auto groups = read_groups(claims, rules);
  if (!groups) return std::unexpected(std::move(groups.error()));
  return Token{.user = std::move(user),
               .ends = *ends > now ? *ends : *ends + kTokenSkewMs,
               .groups = *std::move(groups),
               .issuer = issuer};
}

// --- signature ----------------------------------------------------------------------------------------

// A token without a kid may be signed by any key, including one that is not known yet.
Status check_signature(const Json& header, const TokenKeys& keys, std::string_view text,
                       std::string_view signature) {
  const std::string name = text_member(header, "alg");
  const SignatureAlgorithm* const algorithm = find_signature_algorithm(name);
  if (algorithm == nullptr)
    return no_token("the token must be signed with RS, PS, ES256, ES384, ES512 or EdDSA, not " + named(name));
  const std::string id = text_member(header, "kid");
  bool known = false;
  for (const TokenKey& key : keys) {
    const bool fits = key.kind == algorithm->kind && (id.empty() || key.id == id) &&
                      (key.algorithm.empty() || key.algorithm == name);
    if (!fits) continue;
    if (is_signed_by(key, *algorithm, text, signature)) return {};
    known = !id.empty();
  }
  if (known) return no_token("the token's signature does not match the issuer's key");
  return fail(Errc::not_found,
              "the issuer has no " + name + " key that verifies the token; kid: " + named(id));
}

// --- a whole token ------------------------------------------------------------------------------------

// The JSON values are only moved, because a copy recurses as deeply as the sender has nested them.
struct Jwt {
  Json header;
  Json claims;
  std::string_view signed_text;
  std::string signature;
};

Result<Jwt> parse_jwt(std::string_view text) {
  if (text.size() > kTokenBytesMax) return no_token("the token is longer than 16 KiB");
  const std::size_t first = text.find('.');
  const std::size_t last = text.rfind('.');
  if (first == last || text.find('.', first + 1) != last) return no_token("the token is not a signed JWT");
  const auto part = [&](std::size_t begin, std::size_t end) {
    return from_base64url(text.substr(begin, end - begin));
  };
  const std::optional<std::string> header_text = part(0, first);
  const std::optional<std::string> claims_text = part(first + 1, last);
  const std::optional<std::string> signature = part(last + 1, text.size());
  if (!header_text || !claims_text || !signature) return no_token("the token is not a signed JWT");
  std::optional<Json> header = parse_object(*header_text);
  std::optional<Json> claims = parse_object(*claims_text);
  if (!header || !claims) return no_token("the token is not a signed JWT");
  if (header->contains("crit")) return no_token("the token requires an unsupported extension (crit)");
  return Jwt{.header = std::move(*header),
             .claims = std::move(*claims),
             .signed_text = text.substr(0, last),
             .signature = *signature};
}

Result<Token> check_jwt(const Jwt& jwt, const TokenKeys& keys, const TokenRules& rules, WallMs now) {
  Result<Token> token = read_claims(jwt.claims, rules, now);
  if (!token) return token;
  if (Status status = check_signature(jwt.header, keys, jwt.signed_text, jwt.signature); !status)
    return std::unexpected(std::move(status.error()));
  return token;
}

// UserInfo is not signed, so it supplies none of the claims that decide whether the token is valid.
Status add_user_info(Json& claims, std::string_view text, const TokenRules& rules) {
  std::optional<Json> info = parse_object(text);
  if (!info || text_member(*info, "sub") != text_member(claims, "sub"))
    return no_token("the issuer's UserInfo response is not a JSON object with the sub of the ID token");
  for (const std::string& name :
       {rules.claim, rules.groups_claim, std::string("email_verified"), std::string("_claim_names")}) {
    Json* const found = find_claim(*info, name);
    if (found != nullptr && find_claim(claims, name) == nullptr) claims[name] = std::move(*found);
  }
  return {};
}

}  // namespace

Result<Token> check_token(std::string_view text, const TokenKeys& keys, const TokenRules& rules, WallMs now) {
  const Result<Jwt> jwt = parse_jwt(text);
  if (!jwt) return std::unexpected(jwt.error());
  return check_jwt(*jwt, keys, rules, now);
}

std::string unverified_issuer(std::string_view text) {
  const Result<Jwt> jwt = parse_jwt(text);
  return jwt ? text_member(jwt->claims, "iss") : std::string();
}

bool needs_user_info(std::string_view text, const TokenRules& rules) {
  const Result<Jwt> jwt = parse_jwt(text);
  const auto lacks = [&](const std::string& name) {
    return !name.empty() && find_claim(jwt->claims, name) == nullptr;
  };
  return jwt && (lacks(rules.claim) || lacks(rules.groups_claim) ||
                 (rules.needs_verified_email && lacks("email_verified")));
}

Result<Token> check_id_token(const IdToken& token, const TokenKeys& keys, const TokenRules& rules,
                             WallMs now) {
  Result<Jwt> jwt = parse_jwt(token.text);
  if (!jwt) return std::unexpected(jwt.error());
  Json& claims = jwt->claims;
  if (token.nonce.empty() || text_member(claims, "nonce") != token.nonce)
    return no_token("the ID token has the nonce of another login");
  if (!is_for(claims, rules.audience) ||
      (claims.contains("azp") && text_member(claims, "azp") != rules.audience))
    return no_token("the ID token was issued to a client other than oauth.client_id");
  if (token.user_info) {
    if (Status status = add_user_info(claims, *token.user_info, rules); !status)
      return std::unexpected(std::move(status.error()));
  }
  return check_jwt(*jwt, keys, rules, now);
}

// The format is n,a=NAME,^Aauth=Bearer TOKEN^A^A, where ^A is byte 1. Clients may append more key=value
// pairs.
Result<Bearer> parse_bearer(std::string_view message) {
  constexpr std::string_view kAuth = "auth=";
  constexpr std::string_view kScheme = "bearer ";
  const auto nonsense = [] { return fail(Errc::corruption, "malformed OAUTHBEARER message"); };
  if (message.size() > kBearerBytesMax) return fail(Errc::corruption, "the message is too long");
  const std::size_t comma = message.find(',', 2);
  if (!message.starts_with("n,") || comma == std::string_view::npos) return nonsense();
  std::string_view acts_for = message.substr(2, comma - 2);
  if (!acts_for.empty() && !acts_for.starts_with("a=")) return nonsense();
  if (!acts_for.empty()) acts_for.remove_prefix(2);
  std::string_view pairs = message.substr(comma + 1);
  if (pairs.size() < 3 || !pairs.starts_with('\x01') || !pairs.ends_with("\x01\x01")) return nonsense();
  pairs = pairs.substr(1, pairs.size() - 2);
  Bearer bearer{.acts_for = std::string(acts_for)};
  while (!pairs.empty()) {
    std::string_view pair = pairs.substr(0, pairs.find('\x01'));
    pairs.remove_prefix(pair.size() + 1);  // every pair ends with byte 1
    if (!pair.starts_with(kAuth)) continue;
    pair.remove_prefix(kAuth.size());
    if (!bearer.token.empty() || pair.size() <= kScheme.size() ||
        !equals_ignoring_case(pair.substr(0, kScheme.size()), kScheme))
      return nonsense();
    bearer.token = pair.substr(kScheme.size());
  }
  if (bearer.token.empty()) return nonsense();
  return bearer;
}

}  // namespace esc::auth
