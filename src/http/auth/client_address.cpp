#include "client_address.h"

#include <fmt/format.h>

#include "esc/auth/acl.h"
#include "esc/auth/credential.h"
#include "esc/base/base64.h"
#include "esc/base/quantity.h"

namespace esc::http {

std::string peer_host(const ops::HttpRequest& request) {
  const std::string without_zone = request.peer.substr(0, request.peer.find('%'));
  return auth::canonical_host(without_zone).value_or(without_zone);
}

// The format is "TIME SIGNATURE HOST".
std::string ClientAddresses::sign(std::string_view user, std::string_view host, WallMs now) const {
  const std::string text = fmt::format("client address {} {} {}", now, host, user);
  return fmt::format("{} {} {}", now, to_base64(auth::keyed_hash(key_, text)), host);
}

Outcome<std::string> ClientAddresses::of(const ops::HttpRequest& request, std::string_view user,
                                         WallMs now) const {
  const std::string_view field = request.field(kClientField);
  if (field.empty()) return peer_host(request);
  const auto time = parse_integer(field.substr(0, field.find(' ')));
  const std::string_view host = field.substr(field.rfind(' ') + 1);
  if (!key_.empty() && time && *time > now - kLifeMs && auth::same_secret(field, sign(user, host, *time)))
    return std::string(host);
  // Anonymous requests are served only while ACLs are not enforced. They keep working while the nodes change
  // their secret.
  if (user.empty()) return peer_host(request);
  return reject(403, 40301,
                fmt::format("the header {} is invalid or has expired; only nodes may send it", kClientField));
}

}  // namespace esc::http
