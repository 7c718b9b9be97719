// The console's session: the current user, login by password or single sign-on, and logout.
#include "../handlers.h"
#include "../services.h"
#include "esc/base/random_bytes.h"
#include "esc/base/saved_text.h"
#include "esc/base/text.h"

namespace esc::http {

namespace {

constexpr unsigned kLogInFirst = 401;
constexpr std::string_view kBrowserCookie = "!login";
constexpr std::size_t kBrowserIdBytes = 16;
constexpr std::size_t kSsoBodyBytesMax = 16 * kKiB;
constexpr std::size_t kSsoParameterBytesMax = 4 * kKiB;  // keeps the encoded Location header below 64 KiB

HandlerResult session_response(Outcome<HttpAuthenticator::Cookies> cookies) {
  if (!cookies) return std::unexpected(std::move(cookies.error()));
  ops::HttpResponse response = no_content();
  response.fields = std::move(*cookies);
  return response;
}

// Returns the issuer that the path names.
Outcome<oauth::Issuer*> sso_issuer(const Call& call) {
  for (oauth::Issuer* const issuer : call.services.shared_services.single_sign_on.issuers())
    if (equals_ignoring_case(issuer->config().name, call.parts[0])) return issuer;
  return reject(404, "this node has no issuer with that name and a client_id");
}

// The page sends its own address, which a proxy may hide from the node. The issuer accepts only registered
// ones.
Outcome<SsoAttempt> sso_attempt(const Call& call, Fields& fields) {
  const auto issuer = sso_issuer(call);
  if (!issuer) return std::unexpected(issuer.error());
  if (call.request.body.size() > kSsoBodyBytesMax) return reject(413, "the body must not exceed 16 KiB");
  const std::string page = fields.needed_text("page");
  if (const auto read = fields.check(); !read) return std::unexpected(read.error());
  return SsoAttempt{.issuer = *issuer,
                    .redirect_uri = page + "login/" + lower_case((*issuer)->config().name),
                    .browser = std::string(call.services.shared_services.http_authenticator.sessions().cookie(
                        call.request, kBrowserCookie))};
}

}  // namespace

// Requires no authentication, because it is the console's first request.
Task<HandlerResult> api_session(Call& call) {
  const SiteOptions& options = call.services.options;
  Outcome<AuthenticatedUser> visitor{};  // credentials are ignored on an insecure port
  if (options.access.takes_passwords)
    visitor = co_await call.services.shared_services.http_authenticator.enter(call.request);
  if (!visitor && visitor.error().status != kLogInFirst) co_return std::unexpected(visitor.error());
  const bool is_known = visitor && !visitor->user.empty();
  Json json = {{"user", is_known ? Json(visitor->user) : Json(nullptr)}};
  json["needs_login"] = options.requires_authentication();
  json["takes_passwords"] = options.access.takes_passwords;
  json["single_sign_on"] = Json::array();
  for (const oauth::Issuer* const issuer : call.services.shared_services.single_sign_on.issuers())
    json["single_sign_on"].push_back(issuer->config().name);
  co_return json_response(json);
}

Task<HandlerResult> api_log_in(Call& call) {
  if (!call.services.options.requires_authentication())
    co_return reject(400, "this node does not require a login");
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const std::string user = fields.needed_text("user");
  const std::string password = fields.needed_text("password");
  if (user.empty() || password.empty()) fields.reject_field("password", "and user must not be empty");
  if (const auto read = fields.check(); !read) co_return std::unexpected(read.error());
  auto cookies =
      co_await call.services.shared_services.http_authenticator.log_in(call.request, user, password);
  co_return session_response(std::move(cookies));
}

Task<HandlerResult> api_begin_sso(Call& call) {
  SharedServices& shared_services = call.services.shared_services;
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  auto attempt = sso_attempt(call, fields);
  if (!attempt) co_return std::unexpected(attempt.error());
  // An existing value stays, because another tab may have a login in progress.
  if (attempt->browser.empty()) attempt->browser = in_hex(random_bytes(kBrowserIdBytes));
  const auto url = co_await shared_services.single_sign_on.begin(*attempt);
  if (!url) co_return std::unexpected(url.error());
  ops::HttpResponse response = json_response({{"url", *url}});
  response.fields.push_back(shared_services.http_authenticator.sessions().cookie_field(
      call.request, attempt->browser, kBrowserCookie));
  co_return std::move(response);
}

// The issuer sends the browser here. That navigation has no SameSite cookies, so the console's page gets the
// parameters and calls api_finish_sso().
Task<HandlerResult> sso_redirect(Call& call) {
  const auto issuer = sso_issuer(call);
  if (!issuer) co_return std::unexpected(issuer.error());
  std::string location = "../#/login/" + (*issuer)->config().name + "?";
  for (const char* const name : {"state", "code", "error", "error_description"}) {
    if (call.query.contains(name))
      location.append(name)
          .append("=")
          .append(percent_encoded(cut(call.query[name], kSsoParameterBytesMax)))
          .append("&");
  }
  location.pop_back();
  ops::HttpResponse response{.status = 303, .content_type = {}, .body = {}};
  response.fields.push_back({"Location", std::move(location)});
  co_return std::move(response);
}

Task<HandlerResult> api_finish_sso(Call& call) {
  SharedServices& shared_services = call.services.shared_services;
  const auto body = call.object();
  if (!body) co_return std::unexpected(body.error());
  Fields fields(*body, 400);
  const std::string state = fields.text("state").value_or("");
  const std::string code = fields.text("code").value_or("");
  const std::string error = fields.text("error").value_or("no authorization code");
  const std::string description = fields.text("error_description").value_or("");
  const auto attempt = sso_attempt(call, fields);
  if (!attempt) co_return std::unexpected(attempt.error());
  // This check comes first, so that a forged link cannot put its own error text on the login page.
  if (const auto checked = shared_services.single_sign_on.check_state(*attempt, state); !checked)
    co_return std::unexpected(checked.error());
  if (code.empty())
    co_return reject(401, 40101, "the issuer rejected the login: " + issuer_error_text(error, description));
  const auto token = co_await shared_services.single_sign_on.finish(*attempt, state, code);
  auto cookies = co_await shared_services.http_authenticator.log_in(call.request, token);
  co_return session_response(std::move(cookies));
}

Task<HandlerResult> api_log_out(Call& call) {
  HttpAuthenticator& http_authenticator = call.services.shared_services.http_authenticator;
  const Outcome<void> ended = co_await http_authenticator.log_out(call.request);
  ops::HttpResponse answer = ended ? no_content() : error_response(ended.error());
  answer.fields = http_authenticator.sessions().cookie_fields(call.request);
  co_return std::move(answer);
}

}  // namespace esc::http
