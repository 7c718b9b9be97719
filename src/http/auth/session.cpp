#include "session.h"

#include <fmt/format.h>
#include <strings.h>

#include <algorithm>
#include <utility>

#include "../call.h"
#include "esc/auth/credential.h"
#include "esc/auth/user_group.h"
#include "esc/base/base64.h"
#include "esc/base/quantity.h"
#include "esc/base/saved_text.h"
#include "esc/base/text.h"

namespace esc::http {

namespace {

constexpr WallMs kDayMs = 86'400'000;
constexpr std::string_view kBasic = "Basic ";
constexpr std::size_t kCookieBytes = 3'800;  // browsers store 4,096 bytes for a name and its value
constexpr std::size_t kCookiesMax = 6;       // enough for the longest user name, issuer and list of groups

// Returns the text after `scheme`, or an empty view if the header uses another scheme.
std::string_view behind_scheme(std::string_view field, std::string_view scheme) {
  const bool is_there =
      field.size() > scheme.size() && ::strncasecmp(field.data(), scheme.data(), scheme.size()) == 0;
  return is_there ? field.substr(scheme.size()) : std::string_view();
}

std::string part_suffix(std::size_t part) {
  return part == 0 ? std::string() : fmt::format("!{}", part);
}

// Returns the issuer and the groups as the session has them, or an empty string for a local user.
std::string token_part(const AuthenticatedUser& visitor) {
  if (visitor.is_local()) return {};
  return fmt::format("!{}.{}", to_base64(visitor.issuer), auth::encode_names(visitor.groups));
}

std::string_view take_word(std::string_view& text, char separator = '.') {
  const std::string_view word = text.substr(0, text.find(separator));
  text.remove_prefix(std::min(word.size() + 1, text.size()));
  return word;
}

}  // namespace

std::optional<BasicCredentials> basic_credentials(const ops::HttpRequest& request) {
  const auto text = from_base64(behind_scheme(request.field("Authorization"), kBasic));
  if (!text) return std::nullopt;
  const std::size_t colon = text->find(':');
  if (colon == std::string::npos || colon == 0 || colon + 1 == text->size()) return std::nullopt;
  return BasicCredentials{.user = text->substr(0, colon), .password = text->substr(colon + 1)};
}

std::string_view bearer_token(const ops::HttpRequest& request) {
  return strip_blanks(behind_scheme(request.field("Authorization"), "Bearer "));
}

Sessions::Sessions(std::string key, std::string_view cluster_id, bool tls)
    : key_(std::move(key)), tls_(tls), cookie_(fmt::format("escd-{}", percent_encoded(cluster_id))) {}

// Browsers accept a cookie with either prefix only over TLS, and a __Host- cookie only for the path /.
std::string Sessions::cookie_name(const BrowserRoute& way) const {
  const std::string_view prefix = !way.is_encrypted ? "" : way.path.empty() ? "__Host-" : "__Secure-";
  return fmt::format("{}{}", prefix, cookie_);
}

std::string Sessions::sum(const AuthenticatedUser& visitor) const {
  const std::string key_of_day =
      auth::keyed_hash(key_, fmt::format("sessions of day {}", visitor.until / kDayMs));
  return to_base64(auth::keyed_hash(
      key_of_day, fmt::format("{}{} {}{}", visitor.until, token_part(visitor), visitor.mark, visitor.user)));
}

// The format is UNTIL.SUM.USER, followed by !ISSUER.GROUPS for the user of a token.
std::string Sessions::seal(const AuthenticatedUser& visitor) const {
  return fmt::format("{}.{}.{}{}", visitor.until, sum(visitor), percent_encoded(visitor.user),
                     token_part(visitor));
}

std::optional<AuthenticatedUser> Sessions::read(std::string_view session) {
  const auto until = parse_integer(take_word(session));
  (void)take_word(session);
  auto user = percent_decoded(take_word(session, '!'));
  auto issuer = from_base64(take_word(session));
  auto groups = auth::decode_names(session);
  if (!until || !user || user->empty() || !issuer || !groups) return std::nullopt;
  return AuthenticatedUser{
      .user = std::move(*user), .until = *until, .issuer = std::move(*issuer), .groups = std::move(*groups)};
}

bool Sessions::is_genuine(std::string_view session, const AuthenticatedUser& visitor) const {
  if (key_.empty() || visitor.mark.empty()) return false;
  return auth::same_secret(session, seal(visitor));
}

std::string Sessions::in_cookie(const ops::HttpRequest& request) const {
  std::string session;
  for (std::size_t part = 0; part < kCookiesMax && session.size() == part * kCookieBytes; ++part)
    session += cookie(request, part_suffix(part));
  return session;
}

std::string_view Sessions::cookie(const ops::HttpRequest& request, std::string_view suffix) const {
  const std::string name = cookie_name(browser_route(request, tls_)).append(suffix);
  std::string_view rest = request.field("Cookie");
  while (!rest.empty()) {
    std::string_view pair = rest.substr(0, rest.find(';'));
    rest.remove_prefix(std::min(pair.size() + 1, rest.size()));
    pair.remove_prefix(std::min(pair.find_first_not_of(' '), pair.size()));
    const bool is_ours = pair.size() > name.size() && pair.starts_with(name) && pair[name.size()] == '=';
    if (is_ours) return pair.substr(name.size() + 1);
  }
  return {};
}

std::string_view Sessions::in_field(const ops::HttpRequest& request) {
  return behind_scheme(request.field("Authorization"), kScheme);
}

std::vector<ops::HttpField> Sessions::cookie_fields(const ops::HttpRequest& request,
                                                    std::string_view session) const {
  std::vector<ops::HttpField> fields;
  for (std::size_t part = 0; part < kCookiesMax; ++part) {
    const std::string suffix = part_suffix(part);
    const std::string_view value = session.substr(0, kCookieBytes);
    session.remove_prefix(value.size());
    if (part == 0 || !value.empty() || !cookie(request, suffix).empty())
      fields.push_back(cookie_field(request, value, suffix));
  }
  return fields;
}

ops::HttpField Sessions::cookie_field(const ops::HttpRequest& request, std::string_view value,
                                      std::string_view suffix) const {
  const BrowserRoute way = browser_route(request, tls_);
  const WallMs life_ms = value.empty() ? 0 : kLifeMs;
  return {.name = "Set-Cookie",
          .value = fmt::format("{}{}={}; Path={}; Max-Age={}; HttpOnly; SameSite=Strict{}", cookie_name(way),
                               suffix, value, way.path.empty() ? "/" : way.path, life_ms / 1000,
                               way.is_encrypted ? "; Secure" : "")};
}

}  // namespace esc::http
