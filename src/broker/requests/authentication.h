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
  // The credential to check the password against. If the user has no credential, this is a dummy that matches
  // no password.
  auth::Credential credential{};
  std::optional<auth::Credential> former{};  // the previous password, retained by --keep-old
  Nanos former_ends_at = 0;                  // when that password expires
  std::string_view objection{};              // if not empty, the reason to reject even a correct password
  // The user that the client acts as. If a node impersonates a user, this is the impersonated user, and
  // `name` is the node's internal user.
  catalog::User user{};
  // The source of the identity. If it is IdentitySource::user, the field `user` is a copy of the catalog
  // entry.
  IdentitySource known_by{};
  Nanos ends_at = 0;          // expiry of the token or previous password, or 0 for none
  std::string client_host{};  // address of the HTTP client that a node acts for, if any
  // The reason why a node rejected its HTTP client's token, or empty (see auth::NodeExtensions).
  std::string token_failure{};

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

  bool missing = false;                    // the client must authenticate before other requests
  Nanos ends_at = 0;                       // when reauthentication is required, or 0 for never
  std::optional<Mechanism> chosen{};       // set from the handshake until the exchange ends
  std::unique_ptr<Challenge> challenge{};  // the pending SCRAM challenge
  // Set after the client's OAuth token was rejected, while the node waits for the client to acknowledge the
  // error (RFC 7628). The value is the id of the cause in the server log.
  std::optional<std::uint32_t> rejection{};
  std::unique_ptr<const Claim> done{};  // the authenticated identity, or null
  // True if the authentication was revoked, for example because the user was changed. Fetch requests that are
  // still pending then return no records.
  bool over = false;
  bool bare_tokens = false;  // after SaslHandshake v0, messages are raw SASL tokens
  // The reason why the client's certificate was rejected. The text is cleared when the client starts SASL
  // authentication.
  std::string certificate_problem{};
};

// The maximum request size before authentication. It bounds the memory that an unauthenticated client can
// use.
inline constexpr std::uint32_t kUnauthenticatedBytesMax = 64 * 1024;
inline constexpr std::string_view kLogInFirst =
    "this listener requires authentication; set security.protocol=SASL_SSL (SASL_PLAINTEXT without TLS), a "
    "user name and a password in the client";
inline constexpr std::string_view kLogInAgain =
    "the client's token or old password has expired, and the client has not authenticated again";

// --- one core -----------------------------------------------------------------------------------------

class Authenticator {
 public:
  explicit Authenticator(CoreContext& context);

  // Builds the claim for password authentication. `acts_for` names the user to impersonate, and is empty if
  // there is no impersonation. Returns nullopt if the user must be looked up in the catalog and this node's
  // catalog may be out of date.
  [[nodiscard]] std::optional<Claim> examine(Mechanism mechanism, std::string_view name,
                                             std::string_view acts_for,
                                             const auth::NodeExtensions& extensions = {}) const;
  // Builds the claim for a token that has already been validated.
  [[nodiscard]] Claim examine_bearer(const auth::Token& token) const;
  // Builds the claim for a client certificate. `subject` and `alternative_names` are the results of
  // io::Net::peer_subject() and peer_alternative_names(). The user name derived from them need not exist in
  // the catalog. If such a user exists, that user's locked and administrator flags apply. On failure, the
  // error text is meant for the server log.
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
  [[nodiscard]] std::string mark_of(const catalog::User& user) const;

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
  [[nodiscard]] const catalog::User* find_node_user(std::string_view name) const;

  CoreContext& context_;
  // The key from which dummy SCRAM salts are derived for nonexistent users, so that a client cannot detect
  // whether a user exists.
  const std::string unknown_users_key_;
  const std::string nonce_key_;
  std::vector<Principals> principals_;  // by ListenerId
  std::uint64_t nonces_ = 0;
  obs::LogLimiter limiter_{.burst = 50};
};

}  // namespace esc::broker
