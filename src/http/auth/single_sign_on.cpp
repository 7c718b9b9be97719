#include "single_sign_on.h"

#include <fmt/format.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <utility>

#include "../call.h"
#include "esc/auth/credential.h"
#include "esc/base/base64.h"
#include "esc/base/quantity.h"
#include "esc/base/random_bytes.h"
#include "esc/base/text.h"
#include "token_validation.h"

namespace esc::http {

namespace {

constexpr WallMs kAttemptMs = WallMs{30} * 60'000;
constexpr std::size_t kStateRandomBytes = 16;
constexpr std::size_t kIssuerRequestsMax = 16;
constexpr std::size_t kIssuerResponseBytesMax = 256 * kKiB;
constexpr std::size_t kIssuerErrorBytesShown = 200;
constexpr Nanos kIssuerRequestTimeout = 10 * kSecond;

// RFC 7636, 4.2.
std::string code_challenge(std::string_view verifier) {
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  SHA256(reinterpret_cast<const unsigned char*>(verifier.data()), verifier.size(), hash.data());
  std::string text = to_base64(std::string(hash.begin(), hash.end()));
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text.substr(0, text.find('='));
}

// parse_discovery() has checked the URL.
ops::HttpsCall endpoint_call(const oauth::Provider& provider, const std::string& url) {
  return ops::https_call(url, kIssuerResponseBytesMax, kIssuerRequestTimeout, provider.route).value();
}

// RFC 6749, 4.1.3 and 2.3.1.
ops::HttpsCall token_call(const oauth::Provider& provider, const SsoAttempt& attempt, std::string_view code,
                          std::string_view verifier) {
  ops::HttpsCall call = endpoint_call(provider, provider.endpoints.token);
  ops::HttpRequest& request = call.request;
  request.method = "POST";
  request.fields.push_back({"Content-Type", "application/x-www-form-urlencoded"});
  request.body = fmt::format("grant_type=authorization_code&code={}&redirect_uri={}&code_verifier={}",
                             percent_encoded(code), percent_encoded(attempt.redirect_uri), verifier);
  const std::string client = percent_encoded(attempt.issuer->config().client_id);
  const std::string secret = percent_encoded(provider.client_secret);
  if (secret.empty())
    request.body += "&client_id=" + client;
  else if (provider.endpoints.secret_in_body)
    request.body += "&client_id=" + client + "&client_secret=" + secret;
  else
    request.fields.push_back({"Authorization", "Basic " + to_base64(client + ":" + secret)});
  return call;
}

// Returns an empty string if the body has no such member.
std::string member_in(std::string_view body, std::string_view name) {
  const auto object = json::JsonView::parse(body);
  return object ? object->string(name).value_or("") : std::string();
}

ApiError endpoint_error(std::string_view endpoint, const ops::HttpResponse& response) {
  const std::string error = member_in(response.body, "error");
  std::string message = fmt::format("the issuer's {} endpoint returned status {}", endpoint, response.status);
  if (!error.empty())
    message += ": " + issuer_error_text(error, member_in(response.body, "error_description"));
  if (error == "invalid_grant") return {.status = 401, .code = 40101, .message = message + ". Log in again"};
  if (error.ends_with("_client"))
    message += ". Check client_id and client_secret_file in the node's configuration";
  return {.status = 503, .code = 50302, .message = std::move(message)};
}

}  // namespace

std::string issuer_error_text(std::string_view error, std::string_view description) {
  std::string text = shown(cut(error, kIssuerErrorBytesShown));
  if (!description.empty()) text += fmt::format(" ({})", shown(cut(description, kIssuerErrorBytesShown)));
  return text;
}

SingleSignOn::SingleSignOn(const SiteOptions& options, Kafka& nodes, std::string key)
    : options_(options),
      nodes_(nodes),
      key_(std::move(key)),
      requests_(nodes.context(), kIssuerRequestsMax) {}

std::vector<oauth::Issuer*> SingleSignOn::issuers() const {
  std::vector<oauth::Issuer*> found;
  if (options_.issuers == nullptr) return found;
  for (oauth::Issuer& issuer : options_.issuers->all())
    if (issuer.config().offers_login()) found.push_back(&issuer);
  return found;
}

std::string SingleSignOn::derive(std::string_view purpose, std::string_view text) const {
  return in_hex(auth::keyed_hash(key_, fmt::format("single sign-on {} {}", purpose, text)));
}

// The format is EXPIRY.RANDOM.SIGNATURE, and `head` is its first two parts.
std::string SingleSignOn::signed_state(const SsoAttempt& attempt, std::string_view head) const {
  const std::string text =
      fmt::format("{} {} {} {}", attempt.issuer->config().issuer, percent_encoded(attempt.redirect_uri),
                  percent_encoded(attempt.browser), head);
  return fmt::format("{}.{}", head, derive("state", text));
}

Outcome<void> SingleSignOn::check_state(const SsoAttempt& attempt, std::string_view state) const {
  if (!auth::same_secret(state, signed_state(attempt, state.substr(0, state.rfind('.')))))
    return reject(401, 40101, "this login did not start in this browser. Allow cookies, and log in again");
  if (parse_integer(state.substr(0, state.find('.'))).value_or(0) <= options_.time())
    return reject(401, 40101, "the login took more than 30 minutes. Log in again");
  return {};
}

Task<std::shared_ptr<const oauth::Provider>> SingleSignOn::provider_of(oauth::Issuer& issuer) {
  for (Nanos waited = 0; waited < kIssuerWait && issuer.provider() == nullptr; waited += kIssuerPoll) {
    issuer.refresh();
    co_await nodes_.pause(kIssuerPoll);
  }
  co_return issuer.provider();
}

Task<Outcome<std::string>> SingleSignOn::begin(const SsoAttempt& attempt) {
  const auto provider = co_await provider_of(*attempt.issuer);
  if (provider == nullptr) co_return issuer_unavailable();
  const oauth::IssuerConfig& config = attempt.issuer->config();
  const std::string& endpoint = provider->endpoints.authorization;
  const std::string state = signed_state(
      attempt, fmt::format("{}.{}", options_.time() + kAttemptMs, in_hex(random_bytes(kStateRandomBytes))));
  co_return fmt::format(
      "{}{}response_type=code&client_id={}&redirect_uri={}&scope={}&state={}&nonce={}"
      "&code_challenge={}&code_challenge_method=S256",
      endpoint, endpoint.contains('?') ? '&' : '?', percent_encoded(config.client_id),
      percent_encoded(attempt.redirect_uri), percent_encoded(config.scopes), state, derive("nonce", state),
      code_challenge(derive("verifier", state)));
}

Task<Outcome<std::string>> SingleSignOn::send(std::string_view endpoint, const ops::HttpsCall& call) {
  async::Semaphore::Place place(requests_);
  const bool may_send = co_await place.comes(kIssuerRequestTimeout);
  if (!may_send) co_return reject(503, 50302, "too many logins are in progress. Try again");
  ops::HttpClient client(nodes_.context());
  auto response = co_await async::ended<Result<ops::HttpResponse>>(
      [&](auto done) { client.send(call.options, call.request, done); });
  client.close();
  if (!response) {
    co_return reject(503, 50302,
                     fmt::format("the node cannot reach the issuer's {} endpoint: {}", endpoint,
                                 response.error().message));
  }
  if (response->status != 200) co_return std::unexpected(endpoint_error(endpoint, *response));
  co_return std::move(response->body);
}

Task<Outcome<auth::Token>> SingleSignOn::finish(const SsoAttempt& attempt, const std::string& state,
                                                const std::string& code) {
  oauth::Issuer& issuer = *attempt.issuer;
  const auto provider = co_await provider_of(issuer);
  if (provider == nullptr) co_return issuer_unavailable();
  ops::HttpsCall call = token_call(*provider, attempt, code, derive("verifier", state));
  const auto tokens = co_await send("token", call);
  if (!tokens && tokens.error().status != 401) issuer.refresh();  // the secret or the CA may have changed
  if (!tokens) co_return std::unexpected(tokens.error());
  auth::IdToken id{.text = member_in(*tokens, "id_token"), .nonce = derive("nonce", state)};
  const std::string access_token = member_in(*tokens, "access_token");
  if (id.text.empty() || !is_text(access_token))
    co_return reject(503, 50302,
                     "the issuer did not return valid tokens. Enable OpenID Connect for the client");
  if (!provider->endpoints.user_info.empty() && auth::needs_user_info(id.text, issuer.rules({}))) {
    call = endpoint_call(*provider, provider->endpoints.user_info);
    call.request.fields.push_back({"Authorization", "Bearer " + access_token});
    auto info = co_await send("UserInfo", call);
    if (!info) co_return std::unexpected(std::move(info.error()));
    id.user_info = std::move(*info);
  }
  const TokenCheck check = [&] { return options_.issuers->validate_id_token(issuer, id, options_.time()); };
  co_return co_await validate_token(nodes_, issuer, id.text, check);
}

}  // namespace esc::http
