// From whom a request says that it is: a name and a password, or the session of a browser that has logged in.
//
// A session is text that the nodes of a cluster can seal and check, and nobody else. So any node takes it,
// and none has to remember it. Pure. Threading: none of its own.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "../proxy.h"
#include "esc/base/units.h"
#include "esc/ops/http_site.h"

namespace esc::http {

// Who has shown that the request is his.
struct AuthenticatedUser {
  std::string user{};                 // empty: nobody has to log in
  std::string mark{};                 // of his passwords, as the cluster has told it (DescribeUsers)
  WallMs until = 0;                   // then the login is over
  std::string issuer{};               // an id from Gate; empty for a local user
  std::vector<std::string> groups{};  // from the issuer

  [[nodiscard]] bool is_local() const { return issuer.empty(); }
};

// HTTP Basic (RFC 7617).
struct BasicCredentials {
  std::string user;
  std::string password;
};
[[nodiscard]] std::optional<BasicCredentials> basic_credentials(const ops::HttpRequest& request);
// RFC 6750. Returns an empty string if the request has no token.
[[nodiscard]] std::string_view bearer_token(const ops::HttpRequest& request);

class Sessions {
 public:
  static constexpr WallMs kLifeMs = WallMs{12} * 3'600'000;

  // All nodes have the same key, and nobody else. Without one no session is genuine.
  Sessions(std::string key, std::string_view cluster_id, bool tls);

  [[nodiscard]] std::string seal(const AuthenticatedUser& visitor) const;
  // Without a mark: is_genuine() needs it. Nothing: there is no session in the text.
  [[nodiscard]] static std::optional<AuthenticatedUser> read(std::string_view session);
  // It was sealed for this visitor, with this mark.
  [[nodiscard]] bool is_genuine(std::string_view session, const AuthenticatedUser& visitor) const;

  // That of the cookie, or, from another node, of the field Authorization; empty: there is none.
  [[nodiscard]] std::string in_cookie(const ops::HttpRequest& request) const;
  [[nodiscard]] static std::string_view in_field(const ops::HttpRequest& request);
  static constexpr std::string_view kScheme = "Session ";  // in that field

  // Returns the Set-Cookie headers that replace the request's session, or remove it if `session` is empty.
  // A session with many groups needs several cookies.
  [[nodiscard]] std::vector<ops::HttpField> cookie_fields(const ops::HttpRequest& request,
                                                          std::string_view session = {}) const;

  // These two functions read and set one cookie, whose name is that of the session with a suffix. A browser
  // that uses HTTPS returns it only over HTTPS, and only below the proxy's path. An empty value removes it.
  [[nodiscard]] std::string_view cookie(const ops::HttpRequest& request, std::string_view suffix) const;
  [[nodiscard]] ops::HttpField cookie_field(const ops::HttpRequest& request, std::string_view value = {},
                                            std::string_view suffix = {}) const;

 private:
  [[nodiscard]] std::string sum(const AuthenticatedUser& visitor) const;
  [[nodiscard]] std::string cookie_name(const BrowserRoute& way) const;

  const std::string key_;
  const bool tls_;
  // The name ends so. Each cluster has another one, because browsers mix the ports of a host.
  const std::string cookie_;
};

}  // namespace esc::http
