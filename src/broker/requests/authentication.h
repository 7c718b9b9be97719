// Client authentication: the state of each connection, and the per-core Authenticator that looks up users.
// api/sasl.cpp runs the SASL exchange:
//
//   SaslHandshake     selects a mechanism
//   SaslAuthenticate  proves the password (two round trips for SCRAM) or presents a token
//
// After SaslHandshake v0, SASL tokens have only a length prefix, and a failure closes the connection. On an
// mTLS listener, the client certificate authenticates the client.
//
// An authentication stays valid until its user changes, and the Clients class then closes the connection. It
// also ends when its token or certificate expires.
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

// The source of a client's identity. Nodes authenticate with their shared secret. All other identities are
// also checked against the users in the catalog (the replicated cluster metadata).
enum class IdentitySource : std::uint8_t { node, user, token, certificate };

// The identity that a client claims, with a snapshot of the user taken at authentication.
struct Claim {
  std::string name{};  // the user whose password is checked
  Mechanism mechanism{};
  auth::Credential credential{};             // a dummy that matches no password, if the user has none
  std::optional<auth::Credential> former{};  // the previous password, retained by --keep-old
  Nanos former_ends_at = 0;                  // when that password expires
  std::string_view objection{};              // if not empty, the reason to reject even a correct password
  replica::User user{};         // the effective user; differs from `name` if a node impersonates it
  IdentitySource known_by{};    // with IdentitySource::user, `user` is a copy of the catalog entry
  Nanos ends_at = 0;            // expiry of the token or previous password, or 0 for none
  std::string client_host{};    // address of the HTTP client that a node acts for, if any
  std::string token_failure{};  // see auth::NodeExtensions

  // Returns true if the connection may authenticate again as any user, with any mechanism. This is allowed
  // after authentication by certificate. It is also allowed for a node that has connected on behalf of an
  // HTTP client in order to check that client's password.
  [[nodiscard]] bool is_provisional() const;
};

struct Authentication {
  struct Challenge {
    auth::ScramServer scram;
    Claim claim;
  };

  bool missing = false;                      // the client must authenticate before other requests
  Nanos ends_at = 0;                         // when reauthentication is required, or 0 for never
  std::optional<Mechanism> chosen{};         // set from the handshake until the exchange ends
  std::unique_ptr<Challenge> challenge{};    // the pending SCRAM challenge
  std::optional<std::uint32_t> rejection{};  // server log id of an unacknowledged token rejection
  std::unique_ptr<const Claim> done{};       // the authenticated identity, or null
  bool over = false;                         // the user changed; pending responses carry no records
  bool bare_tokens = false;                  // after SaslHandshake v0, messages are raw SASL tokens
  std::string certificate_problem{};  // why the client's certificate was rejected; empty once it tries SASL
};

// The maximum request size before authentication. It bounds the memory that an unauthenticated client can
// use.
inline constexpr std::uint32_t kUnauthenticatedBytesMax = 64 * 1024;
inline constexpr std::string_view kLogInFirst =
    "this listener requires authentication; set security.protocol=SASL_SSL (SASL_PLAINTEXT without TLS), a "
    "user name and a password in the client";
inline constexpr std::string_view kLogInAgain =
    "the client's token or old password has expired, and the client has not authenticated again";
// The principal of admin socket clients. No user can have this name (see auth::kNodeUserPrefix).
inline constexpr std::string_view kSocketPrincipal = "User:__node-socket";

// --- one core -----------------------------------------------------------------------------------------

class Authenticator {
 public:
  explicit Authenticator(CoreContext& context);

  // Builds the claim for password authentication. `acts_for` is the user to impersonate and may be empty.
  // Returns nullopt if the catalog is needed but may be out of date.
  [[nodiscard]] std::optional<Claim> examine(Mechanism mechanism, std::string_view name,
                                             std::string_view acts_for,
                                             const auth::NodeExtensions& extensions = {}) const;
  // Builds the claim for a token that has already been validated.
  [[nodiscard]] Claim examine_bearer(const auth::Token& token) const;
  // Maps the names in a client certificate, in the format of io::Net, to a user. The user need not exist. If
  // it does, its locked and administrator flags apply. The error text is for the server log.
  [[nodiscard]] Result<Claim> examine_certificate(ListenerId listener, std::string_view subject,
                                                  std::string_view alternative_names) const;
  // Returns true if this node's list of users is current enough to authenticate clients.
  [[nodiscard]] bool knows_users() const {
    return context_.cluster().current() && context_.knows_authorization();
  }
  // Returns true if no change to the user has invalidated the claim.
  [[nodiscard]] bool holds(const Claim& claim) const;
  // Returns a fingerprint that changes with the user's passwords but reveals nothing about them. All nodes
  // compute the same value and use it to check that a console session is still valid.
  [[nodiscard]] std::string mark_of(const replica::User& user) const;

  // Returns a unique, unpredictable nonce.
  [[nodiscard]] std::string new_nonce();
  // Returns an id that links a client's error message to the cause in the server log.
  [[nodiscard]] std::uint32_t new_number();
  [[nodiscard]] obs::LogLimiter& limiter() { return limiter_; }

  std::size_t checks = 0;  // password and token checks in progress on the side thread

 private:
  struct Principals {
    auth::PrincipalSource source;
    auth::PrincipalRules rules;
  };
  [[nodiscard]] const replica::User* find_node_user(std::string_view name) const;

  CoreContext& context_;
  const std::string unknown_users_key_;  // derives the salts of nonexistent users
  const std::string nonce_key_;
  std::vector<Principals> principals_;  // by ListenerId
  std::uint64_t nonces_ = 0;
  obs::LogLimiter limiter_{.burst = 50};
};

}  // namespace esc::broker
