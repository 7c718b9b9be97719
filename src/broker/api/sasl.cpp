// Handles SaslHandshake and SaslAuthenticate.
//
// A rejected client receives only an id that locates the cause in the server log, so it cannot learn whether
// a user exists. Clients treat a rejection as fatal, so the node never rejects credentials that it cannot
// verify yet. It waits for the catalog (catalog_waiters.h) or for the token's signing key, or it closes the
// connection without a response so that the client reconnects.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "../cluster/catalog_waiters.h"
#include "../requests/connection.h"
#include "../requests/respond.h"
#include "esc/auth/node_access.h"
#include "esc/auth/plain.h"
#include "esc/base/text.h"
#include "esc/broker/token_validator.h"
#include "esc/wire/api/sasl_authenticate.h"
#include "esc/wire/api/sasl_handshake.h"
#include "handlers.h"

namespace esc::broker {
namespace {

constexpr std::size_t kUserBytesShown = 100;  // length limit of a user name in the server log
constexpr std::size_t kChecksMax = 64;        // pending checks on the shared side thread
// How long a client waits if its token is signed with a key that this node does not know yet.
constexpr Nanos kKeyTimeout = 5 * kSecond;
constexpr Nanos kKeyPause = 500 * kMillisecond;
// Some tokens expire in the year 9999, which overflows a nanosecond count here and in clients.
constexpr WallMs kSessionMsMax = 365LL * 24 * 3600 * 1000;

// Verifies a PLAIN password on the side thread, because hashing is slow.
struct PasswordCheck : SideCall, RouterOwned {
  Request* request = nullptr;
  Claim claim;
  std::string password;
  bool right = false;
};

// Verifies an OAUTHBEARER token's signature on the side thread.
struct TokenCheck : SideCall, RouterOwned {
  Request* request = nullptr;
  TokenValidator* token_validator = nullptr;
  auth::Bearer told;
  WallMs time = 0;
  Result<auth::Token> found{};
  bool issuer_lacks_key = false;
};

std::optional<Mechanism> choose(Broker& broker, const Request& request, std::string_view name);
void authenticate_scram(Broker& broker, Request& request, std::string_view message);
void respond_to_challenge(Broker& broker, Request& request, std::string_view message);
void authenticate_plain(Broker& broker, Request& request, std::string_view message);
void authenticate_bearer(Broker& broker, Request& request, std::string_view message);
void admit(Broker& broker, Request& request, Claim claim, std::string_view last_message);
void reject(Broker& broker, Request& request, std::string_view user, std::string_view cause);
std::uint32_t log_failure(Broker& broker, const Request& request, std::string_view user,
                          std::string_view cause);
void respond_with_rejection(Broker& broker, Request& request, std::uint32_t number);

}  // namespace

void handle_sasl_handshake(Broker& broker, Request& request) {
  const auto* asked = broker.request_manager().decode<wire::SaslHandshakeRequest>(request);
  if (asked == nullptr) return;
  Authentication& login = request.connection->login();
  wire::SaslHandshakeResponse response;
  const std::vector<std::string_view> offered =
      mechanisms_of(broker.context().options(), request.connection->listener()).names();
  response.mechanisms = offered;
  login.challenge.reset();
  login.certificate_problem.clear();
  login.chosen = choose(broker, request, asked->mechanism);
  const bool again = login.done && !login.done->is_provisional();
  if (login.chosen && again && login.chosen != login.done->mechanism) {
    login.chosen.reset();
    response.error_code = wire::ErrorCode::illegal_sasl_state;
  } else if (!login.chosen) {
    response.error_code = wire::ErrorCode::unsupported_sasl_mechanism;
  }
  login.bare_tokens = login.chosen && request.header.version == 0;
  broker.request_manager().respond(request, response);
}

void handle_sasl_authenticate(Broker& broker, Request& request) {
  std::string_view message = as_text(request.header.body);
  if (!request.is_bare_token) {
    const auto* asked = broker.request_manager().decode<wire::SaslAuthenticateRequest>(request);
    if (asked == nullptr) return;
    message = as_text(asked->auth_bytes);
  }
  const Authentication& login = request.connection->login();
  if (login.rejection) return respond_with_rejection(broker, request, *login.rejection);
  if (login.challenge != nullptr) return respond_to_challenge(broker, request, message);
  if (login.chosen == Mechanism::plain) return authenticate_plain(broker, request, message);
  if (login.chosen == Mechanism::oauthbearer) return authenticate_bearer(broker, request, message);
  if (login.chosen) return authenticate_scram(broker, request, message);
  if (request.is_bare_token)
    return broker.request_manager().protocol_error(request, "no SASL token is expected now");
  wire::SaslAuthenticateResponse response;
  response.error_code = wire::ErrorCode::illegal_sasl_state;
  response.error_message = "authentication must begin with SaslHandshake version 1";
  broker.request_manager().respond(request, response);
}

namespace {

std::string_view mechanism_text(Mechanism mechanism) {
  return kMechanismNames[static_cast<std::size_t>(mechanism)];
}

std::string fix_for_mechanism(const BrokerOptions& options, ListenerId listener,
                              std::optional<Mechanism> wanted) {
  const std::vector<std::string_view> offered = mechanisms_of(options, listener).names();
  if (offered.empty()) return "this listener has no SASL: use a client certificate or another listener";
  std::string fix = "set sasl.mechanism=" + std::string(offered.front()) + " in the client";
  if (!wanted) return fix;
  if (!options.rules_of(listener).mechanisms.contains(*wanted))
    return fix + ", or add the mechanism to the listener's mechanisms";
  return wanted == Mechanism::plain
             ? fix + ", or connect it to a listener with TLS"
             : "connect the client to a listener with TLS, and set oauth.issuer and the related oauth keys";
}

// Returns nullopt if the listener does not offer the mechanism. The nodes' client id may always select SCRAM,
// and may_use_scram() later restricts that exception.
std::optional<Mechanism> choose(Broker& broker, const Request& request, std::string_view name) {
  CoreContext& context = broker.context();
  const ListenerId listener = request.connection->listener();
  std::optional<Mechanism> wanted;
  if (const auto found = std::ranges::find(kMechanismNames, name); found != kMechanismNames.end())
    wanted = static_cast<Mechanism>(found - kMechanismNames.begin());
  if (wanted && mechanisms_of(context.options(), listener).contains(*wanted)) return wanted;
  const bool is_scram = wanted == Mechanism::scram_sha_256 || wanted == Mechanism::scram_sha_512;
  if (is_scram && request.header.client_id == auth::kNodeClientId) return wanted;
  const std::string fix = fix_for_mechanism(context.options(), listener, wanted);
  context.log().log_limited(broker.authenticator().limiter(), obs::LogLevel::warn, "login_impossible",
                            {{"reason", "the mechanism is not offered"},
                             {"mechanism", cut(name, kUserBytesShown)},
                             {"client", request.client().address},
                             {"client_id", request.header.client_id.value_or("")},
                             {"fix", std::string_view(fix)}});
  return std::nullopt;
}

void send_bare_token(Broker& broker, Request& request, std::string_view token) {
  const std::size_t bytes = wire::kSizePrefixBytes + token.size();
  const ByteSpan room = request.answer.next_buffer(bytes);
  if (room.empty() || !request.answer.add_piece(room.first(bytes)))
    return broker.request_manager().protocol_error(request, "no memory for the SASL token");
  store_be(room.data(), static_cast<std::uint32_t>(token.size()));
  std::ranges::copy(as_bytes(token), room.subspan(wire::kSizePrefixBytes).begin());
  broker.request_manager().release_frame(request);
  broker.request_manager().complete(request);
}

// `lifetime` is the duration of the new session, or 0 if it does not expire.
void send_message(Broker& broker, Request& request, std::string_view message, Nanos lifetime = 0) {
  if (request.is_bare_token) return send_bare_token(broker, request, message);
  wire::SaslAuthenticateResponse response;
  response.auth_bytes = as_bytes(message);
  if (lifetime != 0) response.session_lifetime_ms = std::max<std::int64_t>(lifetime / kMillisecond, 1);
  broker.request_manager().respond(request, response);
}

// The listener's mechanisms do not restrict a node, which also checks the passwords of its HTTP clients here.
bool may_use_scram(const BrokerOptions& options, Connection& connection, const Claim& claim) {
  const Claim* const before = connection.login().done.get();
  return mechanisms_of(options, connection.listener()).contains(claim.mechanism) ||
         claim.name.starts_with(auth::kNodeUserPrefix) ||
         (before != nullptr && before->known_by == IdentitySource::node);
}

void authenticate_scram(Broker& broker, Request& request, std::string_view message) {
  Authentication& login = request.connection->login();
  const bool is_injected = broker.context().options().injected_bug == InjectedBug::nonce_by_suffix;
  auth::ScramServer scram(is_injected ? auth::InjectedBug::nonce_by_suffix : auth::InjectedBug::none);
  const auto asker = scram.begin(message);
  if (!asker) return reject(broker, request, "", asker.error().message);
  auto claim = broker.authenticator().examine(*login.chosen, asker->user, asker->acts_for, asker->extensions);
  if (!claim) return broker.catalog_waiters().hold(request);
  const ListenerRules rules = broker.context().options().rules_of(request.connection->listener());
  if (asker->extensions.plaintext && !rules.accepts_plaintext_nodes)
    claim->objection = "a node sent this authentication in plaintext, and another program has forwarded it";
  if (!may_use_scram(broker.context().options(), *request.connection, *claim))
    claim->objection = "the listener does not offer this mechanism";
  const std::string challenge =
      scram.challenge(claim->credential, broker.authenticator().new_nonce(), claim->former);
  login.challenge = std::make_unique<Authentication::Challenge>(std::move(scram), std::move(*claim));
  send_message(broker, request, challenge);
}

void respond_to_challenge(Broker& broker, Request& request, std::string_view message) {
  const auto challenge = std::move(request.connection->login().challenge);
  Claim& claim = challenge->claim;
  const auto last = challenge->scram.finish(message);
  if (!claim.objection.empty()) return reject(broker, request, claim.name, claim.objection);
  if (!last) return reject(broker, request, claim.name, last.error().message);
  if (challenge->scram.used_former()) claim.ends_at = claim.former_ends_at;
  admit(broker, request, std::move(claim), *last);
}

// Closes the connection without a response, so that the client retries.
void close_without_response(Broker& broker, Request& request, std::string_view reason) {
  broker.context().log().log_limited(broker.authenticator().limiter(), obs::LogLevel::info, "login_put_off",
                                     {{"reason", reason}, {"client", request.client().address}});
  request.respond = false;
  request.close_after = true;
  broker.request_manager().complete(request);
}

void verify_password(PasswordCheck& check) {
  Claim& claim = check.claim;
  check.right = auth::is_password_of(claim.credential, check.password);
  if (check.right || !claim.former) return;
  check.right = auth::is_password_of(*claim.former, check.password);
  claim.ends_at = claim.former_ends_at;
}

void end_check(Broker& broker, PasswordCheck& check) {
  Request& request = *check.request;
  Claim& claim = check.claim;
  --broker.authenticator().checks;
  if (request.connection == nullptr) return broker.request_manager().complete(request);
  if (!claim.objection.empty()) return reject(broker, request, claim.name, claim.objection);
  if (!check.right) return reject(broker, request, claim.name, "the password is wrong");
  admit(broker, request, std::move(claim), {});
}

void authenticate_plain(Broker& broker, Request& request, std::string_view message) {
  const auto told = auth::parse_plain(message);
  if (!told) return reject(broker, request, "", "the client sent a malformed PLAIN message");
  auto claim = broker.authenticator().examine(Mechanism::plain, told->user, told->acts_for);
  if (!claim) return broker.catalog_waiters().hold(request);
  if (broker.authenticator().checks >= kChecksMax)
    return close_without_response(broker, request, "too many clients are authenticating at the same time");
  auto check = std::make_unique<PasswordCheck>();
  check->request = &request;
  check->claim = std::move(*claim);
  check->password = told->password;
  check->unauthenticated = true;
  request.connection->login().chosen.reset();
  broker.request_manager().release_frame(request);
  ++broker.authenticator().checks;
  broker.context().router().call_side_thread<&verify_password, &end_check>(std::move(check));
}

// --- tokens -------------------------------------------------------------------------------------------

// Sends the error challenge of RFC 7628. Authentication fails once the client has acknowledged it.
void reject_token(Broker& broker, Request& request, std::string_view user, std::string_view cause) {
  request.connection->login().rejection = log_failure(broker, request, user, cause);
  send_message(broker, request, R"({"status":"invalid_token"})");
}

void verify_token(TokenCheck& check) {
  check.found = check.token_validator->validate(check.told.token, check.time);
  check.issuer_lacks_key = !check.found && check.token_validator->issuer_lacks_key(check.told.token);
}

void end_token_check(Broker& broker, TokenCheck& call);

void look_at_token(Broker& broker, std::unique_ptr<TokenCheck> check) {
  check->time = broker.context().router().time();
  ++broker.authenticator().checks;
  Router& router = broker.context().router();
  router.call_side_thread<&verify_token, &end_token_check>(router.keep(std::move(check)));
}

// Waits while the node refreshes the issuer's keys. If the refresh fails, the token may still be valid and is
// not rejected.
void wait_for_key(Broker& broker, std::unique_ptr<TokenCheck> check) {
  Request& request = *check->request;
  CoreContext& context = broker.context();
  const Nanos now = context.env().clock.now();
  const bool timed_out = now - request.started >= kKeyTimeout;
  if (timed_out && check->issuer_lacks_key)
    return reject_token(broker, request, "", check->found.error().message);
  if (timed_out || context.shutting_down())
    return close_without_response(broker, request, check->found.error().message);
  request.timer.context = &context.router().keep(std::move(check));
  request.timer.fire = [](io::Timer& timer) {
    auto waiting = Router::reclaim(*static_cast<TokenCheck*>(timer.context));
    Request& asked = *waiting->request;
    if (asked.connection == nullptr) return asked.broker->request_manager().complete(asked);
    if (asked.broker->authenticator().checks >= kChecksMax)
      return close_without_response(*asked.broker, asked,
                                    "too many clients are authenticating at the same time");
    look_at_token(*asked.broker, std::move(waiting));
  };
  context.env().clock.arm(request.timer, now + kKeyPause);
}

void end_token_check(Broker& broker, TokenCheck& call) {
  auto check = Router::reclaim(call);
  Request& request = *check->request;
  const Result<auth::Token>& found = check->found;
  --broker.authenticator().checks;
  if (request.connection == nullptr) return broker.request_manager().complete(request);
  if (!found && found.error().code == Errc::not_found) return wait_for_key(broker, std::move(check));
  if (!found) return reject_token(broker, request, "", found.error().message);
  if (!broker.authenticator().knows_users())
    return close_without_response(broker, request, "the users may have changed during authentication");
  Claim claim = broker.authenticator().examine_bearer(*found);
  if (!check->told.acts_for.empty() && check->told.acts_for != claim.name)
    claim.objection = "the user may not impersonate another user";
  if (!claim.objection.empty()) return reject_token(broker, request, claim.name, claim.objection);
  const WallMs lifetime_ms = std::min(found->ends - check->time, kSessionMsMax);
  claim.ends_at = broker.context().env().clock.now() + lifetime_ms * kMillisecond;
  admit(broker, request, std::move(claim), {});
}

void authenticate_bearer(Broker& broker, Request& request, std::string_view message) {
  auto told = auth::parse_bearer(message);
  if (!told) return reject_token(broker, request, "", told.error().message);
  if (!broker.authenticator().knows_users()) return broker.catalog_waiters().hold(request);
  if (broker.authenticator().checks >= kChecksMax)
    return close_without_response(broker, request, "too many clients are authenticating at the same time");
  auto check = std::make_unique<TokenCheck>();
  check->request = &request;
  check->token_validator = broker.context().options().tokens;
  check->told = std::move(*told);
  check->unauthenticated = true;
  request.connection->login().chosen.reset();
  broker.request_manager().release_frame(request);
  look_at_token(broker, std::move(check));
}

// --- success and failure -------------------------------------------------------------------------------

void admit(Broker& broker, Request& request, Claim claim, std::string_view last_message) {
  Connection& connection = *request.connection;
  const Claim* const before = connection.login().done.get();
  const bool is_node = claim.known_by == IdentitySource::node;
  if (!broker.authenticator().holds(claim) || (!is_node && !broker.context().knows_authorization()))
    return close_without_response(broker, request, "the user may have changed during authentication");
  if (before != nullptr && !before->is_provisional() &&
      (before->name != claim.name || before->user.name != claim.user.name))
    return reject(broker, request, claim.name, "this connection is already authenticated as another user");
  CoreContext& context = broker.context();
  const Nanos lifetime = claim.ends_at == 0 ? 0 : claim.ends_at - context.env().clock.now();
  connection.admit(std::move(claim));
  const Claim& admitted = *connection.login().done;
  if (admitted.token_failure.empty())
    context.metrics().authentications_succeeded.add();
  else
    log_failure(broker, request, "", admitted.token_failure);
  if (!is_node && context.audit().on()) {
    std::string detail(mechanism_text(admitted.known_by == IdentitySource::token ? Mechanism::oauthbearer
                                                                                 : admitted.mechanism));
    for (const std::string& group : connection.client().groups) detail += " " + group;
    context.audit().note(connection.client(), {.act = "login", .detail = detail});
  }
  send_message(broker, request, last_message, lifetime);
}

// Logs the cause of the failure and returns the id of that server log entry.
std::uint32_t log_failure(Broker& broker, const Request& request, std::string_view user,
                          std::string_view cause) {
  CoreContext& context = broker.context();
  const std::uint32_t number = broker.authenticator().new_number();
  context.metrics().authentication_failures.add();
  context.log().log_limited(broker.authenticator().limiter(), obs::LogLevel::warn, "login_failed",
                            {{"number", number},
                             {"cause", cause},
                             {"user", cut(user, kUserBytesShown)},
                             {"client", request.client().address},
                             {"client_id", request.header.client_id.value_or("")},
                             {"login_failures_total", context.metrics().authentication_failures.value()}});
  context.audit().note(request.client(),
                       {.act = "login", .result = "refused", .name = user, .detail = cause});
  return number;
}

void reject(Broker& broker, Request& request, std::string_view user, std::string_view cause) {
  respond_with_rejection(broker, request, log_failure(broker, request, user, cause));
}

void respond_with_rejection(Broker& broker, Request& request, std::uint32_t number) {
  const std::string message =
      "SASL authentication failed. Check the credentials; the cause is in the server log under number " +
      std::to_string(number);
  request.connection->end();
  if (request.is_bare_token) {  // raw SASL tokens cannot carry an error code
    request.respond = false;
    return broker.request_manager().complete(request);
  }
  wire::SaslAuthenticateResponse response;
  response.error_code = wire::ErrorCode::sasl_authentication_failed;
  response.error_message = message;
  broker.request_manager().respond(request, response);
}

}  // namespace
}  // namespace esc::broker
