// Who a client is: how far the login of its connection has come, and what a core needs to judge it.
//
//   SaslHandshake     chooses a mechanism
//   SaslAuthenticate  shows that the client knows the password (twice for SCRAM) or has a token
//
// After SaslHandshake 0 the SASL tokens have only a length before them, and a failure closes the connection.
//
// api/sasl.cpp leads through that. Where a listener takes certificates, who shows one has logged in. A login
// holds as long as the user is as it was then: Clients ends the connections of all others. One by a token or
// a certificate ends with that, too.
//
// Threading: one core.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/auth/principal_rules.h"
#include "esc/auth/scram.h"
#include "esc/auth/token.h"
#include "esc/broker/core_context.h"

namespace esc::broker {

// --- mechanisms ---------------------------------------------------------------------------------------

using auth::kMechanismNames;
using auth::Mechanism;
// Returns the mechanisms that the listener offers to clients.
[[nodiscard]] auth::MechanismSet mechanisms_of(const BrokerOptions& options, ListenerId listener);

// --- one connection -----------------------------------------------------------------------------------

// Who says who a client is. Nodes know each other by their secret; on all others the catalog has a word.
enum class IdentitySource : std::uint8_t { node, user, token, certificate };

// As whom a client logs in, as the node knew it then.
struct Claim {
  std::string name{};  // whose password counts
  Mechanism mechanism{};
  auth::Credential credential{};             // where there is none, one that no password fits
  std::optional<auth::Credential> former{};  // the password that --keep-old has kept
  Nanos former_ends_at = 0;                  // when that password expires
  std::string_view objection{};  // why it is refused whatever the password is; empty: nothing is known
  replica::User user{};          // who the client is then: that one, or for whom a node acts
  IdentitySource known_by{};     // user: `user` is in the catalog, exactly so
  Nanos ends_at = 0;             // when the token or the kept password expires; 0: never
  std::string client_host{};     // the HTTP client for which a node connects; empty: none
  std::string token_failure{};   // see auth::NodeExtensions

  // True if the connection may go on to authenticate as any user, by any mechanism. That holds after a
  // certificate, and for a node that has named an HTTP client in order to check that client's password.
  [[nodiscard]] bool is_provisional() const;
};

struct Authentication {
  struct Challenge {
    auth::ScramServer scram;
    Claim claim;
  };

  bool missing = false;                      // nothing is answered but what logins need
  Nanos ends_at = 0;                         // then it is missing until the client logs in again; 0: never
  std::optional<Mechanism> chosen{};         // by a handshake, until the login succeeds or fails
  std::unique_ptr<Challenge> challenge{};    // that the client has to answer
  std::optional<std::uint32_t> rejection{};  // the number of a token's, which the client has to confirm
  std::unique_ptr<const Claim> done{};       // null: nobody has logged in
  bool over = false;                         // the user has changed: what is owed is answered, without events
  bool bare_tokens = false;                  // after SaslHandshake 0: each frame is a SASL token
  std::string certificate_problem{};  // why the client's certificate was rejected; empty once it tries SASL
};

// What a client has to hold to before its login: it is a stranger, and costs little.
inline constexpr std::uint32_t kUnauthenticatedBytesMax = 64 * 1024;
inline constexpr std::string_view kLogInFirst =
    "this listener requires authentication; set security.protocol=SASL_SSL (SASL_PLAINTEXT without TLS), a "
    "user name and a password in the client";
inline constexpr std::string_view kLogInAgain =
    "the client's token or old password has expired, and the client has not authenticated again";
// Of who came by the node's own socket. No user has this name: see auth::kNodeUserPrefix.
inline constexpr std::string_view kSocketPrincipal = "User:__node-socket";

// --- one core -----------------------------------------------------------------------------------------

class Authenticator {
 public:
  explicit Authenticator(CoreContext& context);

  // `acts_for` may be empty. Nothing: the catalog has to tell, and is not current.
  [[nodiscard]] std::optional<Claim> examine(Mechanism mechanism, std::string_view name,
                                             std::string_view acts_for,
                                             const auth::NodeExtensions& extensions = {}) const;
  // The bearer of a good token, which is as good as a password.
  [[nodiscard]] Claim examine_bearer(const auth::Token& token) const;
  // Maps the names in a client's certificate, as io::Net has them, to a user. The error is for the log.
  // There need not be such a user: one who was made may be locked, or an administrator.
  [[nodiscard]] Result<Claim> examine_certificate(ListenerId listener, std::string_view subject,
                                                  std::string_view alternative_names) const;
  // Whether users are as the cluster has them: else nobody is judged by them.
  [[nodiscard]] bool knows_users() const {
    return context_.cluster().current() && context_.knows_authorization();
  }
  // The user is as it was.
  [[nodiscard]] bool holds(const Claim& claim) const;
  // Another one after each change of the user's passwords. It tells nothing of them, and all nodes have the
  // same: by it they know whether the login of a browser still counts.
  [[nodiscard]] std::string mark_of(const replica::User& user) const;

  // No two are the same, and who has seen some knows none that comes.
  [[nodiscard]] std::string new_nonce();
  // By which the log has the cause of a failure.
  [[nodiscard]] std::uint32_t new_number();
  [[nodiscard]] obs::LogLimiter& limiter() { return limiter_; }

  std::size_t checks = 0;  // of passwords and tokens, under way beside the cores

 private:
  struct Principals {
    auth::PrincipalSource source;
    auth::PrincipalRules rules;
  };
  [[nodiscard]] const replica::User* find_node_user(std::string_view name) const;

  CoreContext& context_;
  const std::string unknown_users_key_;  // of the salts of users who do not exist
  const std::string nonce_key_;
  std::vector<Principals> principals_;  // by ListenerId
  std::uint64_t nonces_ = 0;
  obs::LogLimiter limiter_{.burst = 50};
};

}  // namespace esc::broker
