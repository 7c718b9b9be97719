// Authenticates a request by its session cookie, its password or its bearer token.
//
// Brokers judge passwords, so failures count as those of Kafka's clients do, and the log has their causes.
// What was right once is remembered until the user changes. Threading: the server's thread.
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
  static constexpr std::size_t kChecksMax = 16;  // of passwords, at a time; others wait for their turns

  // `nodes` asks as this node itself. Both outlive this.
  HttpAuthenticator(const SiteOptions& options, Kafka& nodes, std::string key);
  HttpAuthenticator(const HttpAuthenticator&) = delete;
  HttpAuthenticator& operator=(const HttpAuthenticator&) = delete;

  // Trouble when the request needs a login, and brings none that could count.
  [[nodiscard]] std::optional<ApiError> objection(const ops::HttpRequest& request, Effect effect) const;
  // Who it is from. Trouble: nobody knows.
  [[nodiscard]] Task<Outcome<AuthenticatedUser>> enter(const ops::HttpRequest& request);
  // The login of an earlier moment still counts.
  [[nodiscard]] Task<bool> knows(const AuthenticatedUser& visitor);

  // The next two functions return the headers that give the browser a session.
  using Cookies = std::vector<ops::HttpField>;
  [[nodiscard]] Task<Outcome<Cookies>> log_in(const ops::HttpRequest& request, const std::string& user,
                                              const std::string& password);
  // `token` is the result of single sign-on. The broker records a failure.
  [[nodiscard]] Task<Outcome<Cookies>> log_in(const ops::HttpRequest& request,
                                              const Outcome<auth::Token>& token);
  // Ends the session of the request's cookie, if there is one: on this node at once, and on the others
  // through the catalog.
  [[nodiscard]] Task<Outcome<void>> log_out(const ops::HttpRequest& request);
  [[nodiscard]] const Sessions& sessions() const { return sessions_; }
  // By which another node knows the visitor, for a minute; empty: there is nobody to know.
  [[nodiscard]] std::string pass_for(const AuthenticatedUser& visitor) const;

 private:
  using Clock = std::chrono::steady_clock;
  // A user as the cluster knows him.
  struct Known {
    std::string mark{};  // empty: he may not log in
    auth::Hash hash = auth::Hash::sha_256;
    std::string password{};  // a keyed hash of the one that was right
    Clock::time_point asked{};
    std::vector<WallMs> ended_sessions{};
    [[nodiscard]] bool has_ended(const AuthenticatedUser& visitor) const;
  };

  [[nodiscard]] Task<Outcome<Known>> look_up(std::string user, bool is_local);
  [[nodiscard]] Proof proof_of(const ops::HttpRequest& request) const;
  [[nodiscard]] Task<Outcome<AuthenticatedUser>> visitor_of(const Outcome<auth::Token>& token);
  // Calls visitor_of(), and reports a failure to the broker.
  [[nodiscard]] Task<Outcome<AuthenticatedUser>> admit(const ops::HttpRequest& request,
                                                       const Outcome<auth::Token>& token);
  [[nodiscard]] Cookies start_session(const ops::HttpRequest& request, AuthenticatedUser visitor,
                                      WallMs life_ms);
  // The mark.
  [[nodiscard]] Task<Outcome<std::string>> check(const BasicCredentials& login,
                                                 const ops::HttpRequest& request);
  [[nodiscard]] Task<Outcome<AuthenticatedUser>> enter_by_session(std::string session);
  // Checks the seal and the expiry time, but not whether the session has ended on this node only.
  [[nodiscard]] Task<Outcome<AuthenticatedUser>> open_session(std::string session);

  const SiteOptions& options_;
  Kafka& nodes_;
  const Sessions sessions_;
  const std::string password_key_;  // of this process
  // Maps each iss to a hash of the settings that define its users. Sessions end when that hash changes.
  std::map<std::string, std::string> issuer_ids_;
  std::map<std::string, Known> known_;
  std::map<std::string, Known> known_by_token_;  // separate, because a client can fill it with any names
  // Sessions that ended on this node, by expiry time and user. The catalog may not have them yet, and never
  // has them below feature level 4.
  std::set<std::pair<WallMs, std::string>> ended_here_;
  WallMs last_login_ = 0;
  async::Semaphore checks_;
};

}  // namespace esc::http
