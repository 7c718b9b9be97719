#include "authenticator.h"

#include <algorithm>
#include <utility>

#include "client_address.h"
#include "esc/auth/credential.h"
#include "esc/auth/user_group.h"
#include "esc/base/random_bytes.h"
#include "esc/base/text.h"
#include "esc/wire/api/alter_user.h"
#include "esc/wire/api/describe_users.h"
#include "token_validation.h"

namespace esc::http {

namespace {

constexpr std::chrono::seconds kKnownFor{1};
constexpr std::size_t kKnownMax = 1'000;
constexpr std::size_t kEndedHereMax = 10'000;
constexpr Nanos kUserWithin = 2 * kSecond;
constexpr Nanos kLoginWithin = 5 * kSecond;
constexpr Nanos kSlotTimeout = 10 * kSecond;
constexpr Nanos kRejectionAfter = 100 * kMillisecond;  // slows down password guessing
constexpr WallMs kPassMs = 60'000;
constexpr std::size_t kKeyBytes = 32;
constexpr std::size_t kCauseBytesMax = 500;

std::unexpected<ApiError> log_in_again() {
  return reject(401, 40101, "the session has expired, or the user was modified: log in again");
}

}  // namespace

HttpAuthenticator::HttpAuthenticator(const SiteOptions& options, Kafka& nodes, std::string key)
    : options_(options),
      nodes_(nodes),
      sessions_(std::move(key), options.cluster_id, options.tls),
      password_key_(random_bytes(kKeyBytes)),
      checks_(nodes.context(), kChecksMax) {
  if (options.issuers == nullptr) return;
  for (const oauth::Issuer& issuer : options.issuers->all()) {
    const oauth::IssuerConfig& config = issuer.config();
    issuer_ids_[config.issuer] = auth::keyed_hash(
        "the settings of an issuer", auth::encode_names({config.issuer, config.client_id, config.claim,
                                                         config.groups_claim, config.prefix}));
  }
}

// An authenticating proxy can add its own token to a browser's requests, so the console uses only the cookie.
Proof HttpAuthenticator::proof_of(const ops::HttpRequest& request) const {
  if (!Sessions::in_field(request).empty() || basic_credentials(request)) return Proof::field;
  if (!sessions_.in_cookie(request).empty()) return Proof::cookie;
  if (options_.issuers == nullptr || !request.field(kConsoleField).empty()) return Proof::none;
  return bearer_token(request).empty() ? Proof::none : Proof::token;
}

std::optional<ApiError> HttpAuthenticator::access_error(const ops::HttpRequest& request,
                                                        Effect effect) const {
  if (!options_.requires_authentication()) return std::nullopt;
  return missing_credentials_error(options_.access, request, effect, proof_of(request));
}

Task<Outcome<AuthenticatedUser>> HttpAuthenticator::enter(const ops::HttpRequest& request) {
  AuthenticatedUser visitor;
  if (!options_.requires_authentication()) co_return std::move(visitor);
  if (proof_of(request) == Proof::token) {
    const std::string_view text = bearer_token(request);
    const TokenCheck validate = [&] { return options_.issuers->validate(text, options_.time()); };
    const auto token = co_await validate_token(nodes_, options_.issuers->issuer_of(text), text, validate);
    co_return co_await admit(request, token);
  }
  const auto login = basic_credentials(request);
  if (!login) {
    const std::string_view from_node = Sessions::in_field(request);
    std::string session = from_node.empty() ? sessions_.in_cookie(request) : std::string(from_node);
    co_return co_await enter_by_session(std::move(session));
  }
  visitor.user = login->user;
  visitor.until = options_.time() + Sessions::kLifeMs;
  auto mark = co_await check(*login, request);
  if (!mark) co_return std::unexpected(std::move(mark.error()));
  visitor.mark = std::move(*mark);
  co_return std::move(visitor);
}

Task<Outcome<AuthenticatedUser>> HttpAuthenticator::visitor_of(const Outcome<auth::Token>& token) {
  if (!token) co_return std::unexpected(token.error());
  if (const std::string problem = auth::user_name_problem(token->user); !problem.empty())
    co_return reject(401, 40101, "the user name in the token is invalid: " + problem);
  const auto known = co_await look_up(token->user, false);
  if (!known) co_return std::unexpected(known.error());
  if (known->mark.empty()) {
    co_return reject(401, 40101,
                     "a token cannot authenticate " + shown(token->user) +
                         ", because a local user has that name. Use the password, or delete the local user");
  }
  AuthenticatedUser visitor{.user = token->user,
                            .mark = known->mark,
                            .until = token->ends,
                            .issuer = issuer_ids_.at(token->issuer),
                            .groups = token->groups};
  co_return std::move(visitor);
}

Task<Outcome<AuthenticatedUser>> HttpAuthenticator::admit(const ops::HttpRequest& request,
                                                          const Outcome<auth::Token>& token) {
  auto visitor = co_await visitor_of(token);
  if (visitor) co_return std::move(visitor);
  async::Semaphore::Place place(checks_);
  const bool may_report = co_await place.comes(kSlotTimeout);
  if (!may_report) co_return std::move(visitor);
  const async_client::Caller caller{.user = std::string(auth::kNobody), .host = peer_host(request)};
  const std::string_view cause = cut(visitor.error().message, kCauseBytesMax);
  [[maybe_unused]] const auto link =
      co_await nodes_.connector().open(options_.kafka_address(), caller, kLoginWithin, cause);
  co_await nodes_.pause(kRejectionAfter);
  co_return std::move(visitor);
}

bool HttpAuthenticator::Known::has_ended(const AuthenticatedUser& visitor) const {
  return std::ranges::find(ended_sessions, visitor.until) != ended_sessions.end();
}

Task<Outcome<AuthenticatedUser>> HttpAuthenticator::enter_by_session(std::string session) {
  auto visitor = co_await open_session(std::move(session));
  if (visitor && ended_here_.contains(std::pair(visitor->until, visitor->user))) co_return log_in_again();
  co_return std::move(visitor);
}

Task<Outcome<AuthenticatedUser>> HttpAuthenticator::open_session(std::string session) {
  auto visitor = Sessions::read(session);
  if (!visitor || visitor->until <= options_.time()) co_return log_in_again();
  const auto is_issuer = [&](const auto& each) { return each.second == visitor->issuer; };
  if (!visitor->is_local() && std::ranges::none_of(issuer_ids_, is_issuer)) co_return log_in_again();
  auto known = co_await look_up(visitor->user, visitor->is_local());
  if (!known) co_return std::unexpected(std::move(known.error()));
  visitor->mark = known->mark;
  if (!sessions_.is_genuine(session, *visitor) || known->has_ended(*visitor)) co_return log_in_again();
  co_return std::move(*visitor);
}

// If the lookup fails, the user stays authenticated, because the brokers still authorize each request.
Task<bool> HttpAuthenticator::knows(const AuthenticatedUser& visitor) {
  if (visitor.user.empty()) co_return !options_.requires_authentication();
  if (visitor.until <= options_.time() || ended_here_.contains(std::pair(visitor.until, visitor.user)))
    co_return false;
  const auto known = co_await look_up(visitor.user, visitor.is_local());
  co_return !known || (known->mark == visitor.mark && !known->has_ended(visitor));
}

// Sends one request to this node's broker; another node would not be faster. While the broker does not
// respond, the cached result applies, so that operators can still diagnose the node.
Task<Outcome<HttpAuthenticator::Known>> HttpAuthenticator::look_up(std::string user, bool is_local) {
  auto& cache = is_local ? known_ : known_by_token_;
  if (user.size() > auth::kNameBytesMax) co_return log_in_again();
  const auto before = cache.find(user);
  if (before != cache.end() && Clock::now() < before->second.asked + kKnownFor) co_return before->second;
  const auto asked = Clock::now();
  const wire::String name = user;
  wire::DescribeUsersRequest request;
  request.users = wire::Array<wire::String>(&name, 1);
  auto lease = co_await nodes_.connect(options_.kafka_address());
  if (lease) {
    const auto reply = co_await (*lease)->call<wire::DescribeUsersResponse>(request, kUserWithin);
    if (reply && reply->message.users.size() == 1) {
      const auto& told = reply->message.users[0];
      Known found{.asked = asked};
      found.ended_sessions.assign(told.ended_sessions.begin(), told.ended_sessions.end());
      if (!told.credentials.empty()) found.hash = static_cast<auth::Hash>(told.credentials[0].mechanism);
      const bool is_free_name = told.error_code == wire::ErrorCode::resource_not_found;
      const bool may_authenticate = is_local ? !told.locked && !told.credentials.empty() : is_free_name;
      if (may_authenticate) found.mark = as_text(told.mark);
      // Unknown names are not cached, because an unauthenticated client can send any name.
      if (!may_authenticate) cache.erase(user);
      if (!may_authenticate) co_return std::move(found);
      if (cache.size() >= kKnownMax) cache.clear();
      Known& kept = cache[user];
      if (kept.mark == found.mark) found.password = kept.password;
      kept = found;
      co_return std::move(found);
    }
  }
  if (const auto last = cache.find(user); last != cache.end()) co_return last->second;
  ApiError failure{.status = 503,
                   .code = 50302,
                   .message = "this node cannot look up users at the moment: try again, or use another node",
                   .passes = true};
  co_return std::unexpected(std::move(failure));
}

Task<Outcome<std::string>> HttpAuthenticator::check(const BasicCredentials& login,
                                                    const ops::HttpRequest& request) {
  const auto known = co_await look_up(login.user, true);
  if (!known) co_return std::unexpected(known.error());
  const std::string hash = auth::keyed_hash(password_key_, login.password);
  if (!known->mark.empty() && hash == known->password) co_return known->mark;
  // The queue is first in, first out, so a client that guesses passwords cannot lock others out.
  async::Semaphore::Place place(checks_);
  const bool has_come = co_await place.comes(kSlotTimeout);
  if (!has_come) co_return reject(503, 50302, "too many logins are in progress. Try again");
  const async_client::KafkaCredentials asked{
      .user = login.user, .password = login.password, .acts_for = {}, .hash = known->hash};
  // The node authenticates first, so that the broker logs the attempt with the client's address.
  const async_client::Caller caller{.user = std::string(auth::kNobody), .host = peer_host(request)};
  const auto connected = co_await nodes_.connector().open(options_.kafka_address(), caller, kLoginWithin);
  if (!connected) co_return reject(503, 50302, connected.error().message);
  async_client::KafkaLink& link = **connected;
  const Status opened = co_await link.authenticate_sasl(kLoginWithin, asked);
  if (!opened && opened.error().code == async_client::KafkaLink::kLoginRejected) {
    co_await nodes_.pause(kRejectionAfter);
    co_return reject(401, 40101, opened.error().message);
  }
  if (!opened) co_return reject(503, 50302, opened.error().message);
  if (!link.is_authenticated() || known->mark.empty()) co_return log_in_again();
  const auto kept = known_.find(login.user);
  if (kept != known_.end() && kept->second.mark == known->mark) kept->second.password = hash;
  co_return known->mark;
}

Task<Outcome<HttpAuthenticator::Cookies>> HttpAuthenticator::log_in(const ops::HttpRequest& request,
                                                                    const std::string& user,
                                                                    const std::string& password) {
  const BasicCredentials login{.user = user, .password = password};
  auto mark = co_await check(login, request);
  if (!mark) co_return std::unexpected(std::move(mark.error()));
  AuthenticatedUser visitor{.user = user, .mark = std::move(*mark)};
  co_return start_session(request, std::move(visitor), Sessions::kLifeMs);
}

Task<Outcome<HttpAuthenticator::Cookies>> HttpAuthenticator::log_in(const ops::HttpRequest& request,
                                                                    const Outcome<auth::Token>& token) {
  auto visitor = co_await admit(request, token);
  if (!visitor) co_return std::unexpected(std::move(visitor.error()));
  co_return start_session(request, std::move(*visitor), options_.sso_session_ms);
}

HttpAuthenticator::Cookies HttpAuthenticator::start_session(const ops::HttpRequest& request,
                                                            AuthenticatedUser visitor, WallMs life_ms) {
  // The expiry time identifies the session, so logins within one clock tick get different ones.
  const WallMs now = options_.time();
  last_login_ = now <= last_login_ && last_login_ - now < kPassMs ? last_login_ + 1 : now;
  visitor.until = last_login_ + life_ms;
  return sessions_.cookie_fields(request, sessions_.seal(visitor));
}

Task<Outcome<void>> HttpAuthenticator::log_out(const ops::HttpRequest& request) {
  std::string session(sessions_.in_cookie(request));
  const auto visitor = co_await open_session(std::move(session));
  if (!visitor && visitor.error().status != 401) co_return std::unexpected(visitor.error());
  if (!visitor) co_return Outcome<void>();
  if (ended_here_.size() == kEndedHereMax) ended_here_.erase(ended_here_.begin());
  ended_here_.emplace(visitor->until, visitor->user);
  const wire::AlterUserRequest change{
      .name = visitor->user, .action = wire::AlterUserRequest::kLogOut, .session = visitor->until};
  const auto code_of = [](const wire::AlterUserResponse& response) { return response.error_code; };
  const auto reply =
      co_await nodes_.ask<wire::AlterUserResponse>(async_client::Place::any_node(), change, code_of);
  if (reply && reply->message.error_code == wire::ErrorCode::none) co_return Outcome<void>();
  co_return reject(503, 50302,
                   "the session has ended only on this node, because the cluster could not store the logout. "
                   "A new password ends all sessions of a local user");
}

std::string HttpAuthenticator::pass_for(const AuthenticatedUser& visitor) const {
  if (visitor.user.empty()) return {};
  AuthenticatedUser passing = visitor;
  passing.until = options_.time() + kPassMs;
  return sessions_.seal(passing);
}

}  // namespace esc::http
