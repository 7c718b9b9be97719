// Authenticates an HTTP request by its session cookie, its password or its bearer token.
//
// This class sends passwords to the broker for verification. The broker therefore counts and logs failed HTTP
// logins in the same way as those of Kafka clients. A verified password is cached until the user is modified.
// Threading: the HTTP server's thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "../names.h"
#include "esc/async/semaphore.h"
#include "esc/async_client/kafka.h"
#include "esc/auth/credential.h"
#include "esc/auth/token.h"
#include "esc/http/site.h"
#include "guard.h"
#include "session.h"

namespace esc::http {

class HttpAuthenticator {
 public:
  static constexpr std::size_t kChecksMax = 16;  // concurrent password checks; further ones wait in a queue

  // `nodes` is a Kafka client with the node's own identity. Both `nodes` and `options` must outlive this
  // object. `key` signs the sessions.
  HttpAuthenticator(const SiteOptions& options, Kafka& nodes, std::string key);
  HttpAuthenticator(const HttpAuthenticator&) = delete;
  HttpAuthenticator& operator=(const HttpAuthenticator&) = delete;

  // Returns an error if the request requires authentication but has no acceptable kind of credentials.
  [[nodiscard]] std::optional<ApiError> access_error(const ops::HttpRequest& request, Effect effect) const;
  // Verifies the request's credentials and returns its user.
  [[nodiscard]] Task<Outcome<AuthenticatedUser>> enter(const ops::HttpRequest& request);
  // Returns true if an earlier authentication is still valid. Long-running requests call this repeatedly.
  [[nodiscard]] Task<bool> knows(const AuthenticatedUser& visitor);

  // The Set-Cookie headers that give a browser its session.
  using Cookies = std::vector<ops::HttpField>;
  // Verifies the password and starts a session.
  [[nodiscard]] Task<Outcome<Cookies>> log_in(const ops::HttpRequest& request, const std::string& user,
                                              const std::string& password);
  // Starts a session for `token`, the result of single sign-on. If the login fails, reports the reason to the
  // broker, which logs it.
  [[nodiscard]] Task<Outcome<Cookies>> log_in(const ops::HttpRequest& request,
                                              const Outcome<auth::Token>& token);
  // Ends the session of the request's cookie, if there is one. The session ends on this node at once, and on
  // the others through the catalog (the replicated cluster metadata).
  [[nodiscard]] Task<Outcome<void>> log_out(const ops::HttpRequest& request);
  [[nodiscard]] const Sessions& sessions() const { return sessions_; }
  // Returns a signed session that is valid for one minute. This node attaches it to a relayed request, so
  // that the receiving node can identify the user. Returns an empty string if the user is anonymous.
  [[nodiscard]] std::string pass_for(const AuthenticatedUser& visitor) const;

 private:
  using Clock = std::chrono::steady_clock;
  // The cached state of one user.
  struct Known {
    std::string mark{};  // see AuthenticatedUser::mark; empty if the user may not log in
    auth::Hash hash = auth::Hash::sha_256;
    std::string password{};                // a keyed hash of the last verified password
    Clock::time_point asked{};             // when this entry was requested from the broker
    std::vector<WallMs> ended_sessions{};  // logged-out sessions, each identified by its expiry time
    [[nodiscard]] bool has_ended(const AuthenticatedUser& visitor) const;
  };

  // Returns the user's state from this node's broker, and caches it for one second. If the broker does not
  // respond, the function returns the cached entry regardless of its age. `is_local` is true for a user that
  // is stored in the catalog, and false for a user that authenticates with a token.
  [[nodiscard]] Task<Outcome<Known>> look_up(std::string user, bool is_local);
  [[nodiscard]] Proof proof_of(const ops::HttpRequest& request) const;
  // Returns the user that a validated token names. Fails if the user name is invalid or if a local user has
  // the same name.
  [[nodiscard]] Task<Outcome<AuthenticatedUser>> visitor_of(const Outcome<auth::Token>& token);
  // Calls visitor_of(), and reports a failure to the broker.
  [[nodiscard]] Task<Outcome<AuthenticatedUser>> admit(const ops::HttpRequest& request,
                                                       const Outcome<auth::Token>& token);
  [[nodiscard]] Cookies start_session(const ops::HttpRequest& request, AuthenticatedUser visitor,
                                      WallMs life_ms);
  // Verifies the password and returns the user's AuthenticatedUser::mark.
  [[nodiscard]] Task<Outcome<std::string>> check(const BasicCredentials& login,
                                                 const ops::HttpRequest& request);
  // Calls open_session(), and also rejects a session that was logged out on this node (ended_here_).
  [[nodiscard]] Task<Outcome<AuthenticatedUser>> enter_by_session(std::string session);
  // Returns the session's user after checking the signature, the expiry time and the logouts in the catalog.
  [[nodiscard]] Task<Outcome<AuthenticatedUser>> open_session(std::string session);

  const SiteOptions& options_;
  Kafka& nodes_;
  const Sessions sessions_;
  const std::string password_key_;  // the key for Known::password; differs in each process
  // Maps each token issuer (the iss claim) to its id. The id is a hash of the settings that determine how the
  // issuer's tokens map to users and user groups. A change of these settings therefore invalidates the
  // sessions of those users.
  std::map<std::string, std::string> issuer_ids_;
  std::map<std::string, Known> known_;  // the cache of local users, which are stored in the catalog
  // The cache of users that authenticate with tokens. A user is looked up before the session's signature can
  // be verified, so forged sessions can fill this cache with arbitrary names. The cache is separate from
  // known_ so that such names cannot evict local users.
  std::map<std::string, Known> known_by_token_;
  // The sessions that were logged out on this node, identified by expiry time and user. The node needs its
  // own list, because the catalog stores a logout only after a delay.
  std::set<std::pair<WallMs, std::string>> ended_here_;
  // The start time of the latest session. Sessions are identified by their expiry times, which must therefore
  // differ. If two logins occur in the same millisecond, the second session starts one millisecond later.
  WallMs last_login_ = 0;
  async::Semaphore checks_;
};

}  // namespace esc::http
