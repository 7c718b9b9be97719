// Reads the credentials of an HTTP request, and signs and verifies the console's sessions.
//
// A session is a string signed with a key that only the cluster's nodes have. Any node can therefore verify
// it without storing it. This code performs no I/O.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../proxy.h"
#include "esc/base/units.h"
#include "esc/ops/http_site.h"

namespace esc::http {

// The verified identity of an HTTP client.
struct AuthenticatedUser {
  std::string user{};  // empty if the client is anonymous
  // A fingerprint of the user's credentials, from DescribeUsers. A session's signature covers the
  // fingerprint, so a change of the credentials invalidates the user's sessions.
  std::string mark{};
  WallMs until = 0;  // the time at which the authentication expires
  // The id that HttpAuthenticator assigns to the issuer of the user's token. It is empty for a local user,
  // whose credentials the cluster stores itself.
  std::string issuer{};
  std::vector<std::string> groups{};  // the user groups in the token

  [[nodiscard]] bool is_local() const { return issuer.empty(); }
};

// The credentials of HTTP Basic authentication (RFC 7617).
struct BasicCredentials {
  std::string user;
  std::string password;
};
[[nodiscard]] std::optional<BasicCredentials> basic_credentials(const ops::HttpRequest& request);
// Returns the request's bearer token (RFC 6750), or an empty string if there is none.
[[nodiscard]] std::string_view bearer_token(const ops::HttpRequest& request);

class Sessions {
 public:
  static constexpr WallMs kLifeMs = WallMs{12} * 3'600'000;  // the session lifetime after a password login

  // `key` is the signing key that all nodes share. With an empty key, no session is valid.
  Sessions(std::string key, std::string_view cluster_id, bool tls);

  // Returns a signed session for the user.
  [[nodiscard]] std::string seal(const AuthenticatedUser& visitor) const;
  // Parses a session without verifying it, and returns nullopt if it is malformed. The caller must set the
  // result's `mark` before it calls is_genuine().
  [[nodiscard]] static std::optional<AuthenticatedUser> read(std::string_view session);
  // Returns true if the session was signed for this user and the user's current `mark`.
  [[nodiscard]] bool is_genuine(std::string_view session, const AuthenticatedUser& visitor) const;

  // Returns the session in the request's cookies, or an empty string if there is none.
  [[nodiscard]] std::string in_cookie(const ops::HttpRequest& request) const;
  // Returns the session in the Authorization header, or an empty string if there is none. A node uses this
  // header when it relays a request.
  [[nodiscard]] static std::string_view in_field(const ops::HttpRequest& request);
  static constexpr std::string_view kScheme = "Session ";  // in the Authorization header

  // Returns the Set-Cookie headers that replace the request's session, or remove it if `session` is empty. A
  // session that lists many user groups is too long for one cookie and is split across several.
  [[nodiscard]] std::vector<ops::HttpField> cookie_fields(const ops::HttpRequest& request,
                                                          std::string_view session = {}) const;

  // Returns the value of the cookie whose name is the session cookie's name followed by `suffix`.
  [[nodiscard]] std::string_view cookie(const ops::HttpRequest& request, std::string_view suffix) const;
  // Returns the Set-Cookie header for the cookie with this suffix. An empty `value` removes the cookie. The
  // cookie is limited to the reverse proxy's path prefix, if any, and to HTTPS if the browser uses HTTPS.
  [[nodiscard]] ops::HttpField cookie_field(const ops::HttpRequest& request, std::string_view value = {},
                                            std::string_view suffix = {}) const;

 private:
  [[nodiscard]] std::string sum(const AuthenticatedUser& visitor) const;  // computes a session's signature
  [[nodiscard]] std::string cookie_name(const BrowserRoute& way) const;

  const std::string key_;
  const bool tls_;
  // The cookie's name without the "__Host-" or "__Secure-" prefix. The name includes the cluster id. Browsers
  // share cookies between all ports of a host, so two clusters on one host would otherwise overwrite each
  // other's cookies.
  const std::string cookie_;
};

}  // namespace esc::http
