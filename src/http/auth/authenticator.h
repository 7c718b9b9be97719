// Authenticates an HTTP request by its session cookie, its password or its bearer token.
//
// The broker verifies passwords, so it counts and logs failures as it does for Kafka clients. A verified
// password is cached until the user is modified. Threading: the HTTP server's thread.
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

  // `nodes` is a Kafka client with the node's own identity. It and `options` must outlive this object.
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
  // Returns a session that identifies the user to another node for one minute, or an empty string if the user
  // is anonymous.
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

  // Returns the user's state from this node's broker, and caches it for one second. While the broker does not
  // respond, an older entry applies. `is_local` is false for a user that a token has authenticated.
  [[nodiscard]] Task<Outcome<Known>> look_up(std::string user, bool is_local);
  [[nodiscard]] Proof proof_of(const ops::HttpRequest& request) const;
  // Returns the user of a validated token. Fails if the name is invalid or belongs to a local user.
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
  // Maps each issuer (the iss claim) to a hash of the settings that define its users. Sessions end when that
  // hash changes.
  std::map<std::string, std::string> issuer_ids_;
  std::map<std::string, Known> known_;  // the cache of local users, which are stored in the catalog
  // The cache of users that authenticate with tokens. Forged sessions can fill it with arbitrary names, so it
  // is separate from known_ and cannot evict local users.
  std::map<std::string, Known> known_by_token_;
  // The sessions that were logged out on this node, identified by expiry time and user. The node needs its
  // own list, because the catalog stores a logout only after a delay, and not at all below feature level 4.
  std::set<std::pair<WallMs, std::string>> ended_here_;
  // The start time of the latest session. The expiry time identifies a session, so a second login in the same
  // millisecond gets the following millisecond as its start time.
  WallMs last_login_ = 0;
  async::Semaphore checks_;
};

}  // namespace esc::http
