#include "esc/http/site.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <exception>
#include <utility>

#include "auth/guard.h"
#include "esc/base/text.h"
#include "esc/ops/pages.h"
#include "proxy.h"
#include "routes.h"
#include "services.h"

namespace esc::http {

namespace {

constexpr unsigned kNotLoggedIn = 401;

// Builds an error response. Browsers get no WWW-Authenticate challenge, because they would prompt for a
// password and then attach it to requests from any page. They use the console's login page instead.
ops::HttpResponse rejection(const ApiError& failure, const ops::HttpRequest& request) {
  ops::HttpResponse answer = error_response(failure);
  const bool is_browser = !request.field(kConsoleField).empty() || !request.field("Sec-Fetch-Site").empty() ||
                          !request.field("Origin").empty();
  const char* const challenge = bearer_token(request).empty()
                                    ? R"(Basic realm="EventStreamCore", charset="UTF-8")"
                                    : R"(Bearer realm="EventStreamCore", error="invalid_token")";
  if (failure.status == kNotLoggedIn && !is_browser) answer.fields.push_back({"WWW-Authenticate", challenge});
  return answer;
}

// RFC 9110, 15.5.16: a client that gets this response can repeat the request without compression.
std::optional<ops::HttpResponse> reject_compressed(const ops::HttpRequest& head) {
  const std::string_view coding = head.field("Content-Encoding");
  // Some clients put a character set into this header, and send a plain body.
  constexpr std::array kCompressions = {"gzip", "x-gzip",   "deflate", "br",
                                        "zstd", "compress", "snappy",  "lz4"};
  const auto is_used = [&](std::string_view name) {
    return equals_ignoring_case(coding.substr(0, coding.find(',')), name);
  };
  if (head.method == "GET" || std::ranges::none_of(kCompressions, is_used)) return std::nullopt;
  ops::HttpResponse answer = error_response(
      {.status = 415,
       .code = 415,
       .message =
           fmt::format("Content-Encoding: {} is not supported; send the body uncompressed", shown(coding))});
  answer.fields.push_back({"Accept-Encoding", "identity"});
  return answer;
}

// Returns true for API paths, whose clients parse every response as JSON.
bool is_api(std::string_view path) {
  constexpr std::array kApis = {"/v3", "/api", "/topics", "/consumers", "/brokers", "/stream"};
  return std::ranges::any_of(kApis, [&](std::string_view api) {
    return path.starts_with(api) && (path.size() == api.size() || path[api.size()] == '/');
  });
}

class Site final : public ops::HttpSite {
 public:
  explicit Site(SiteOptions options) : options_(std::move(options)) {}

  void begin(boost::asio::io_context& context) override {
    shared_services_ = std::make_unique<SharedServices>(context, options_);
    services_ = std::make_unique<ServicesByUser>(*shared_services_);
  }

  bool guards(std::string_view path) override {
    return path == ops::kMetricsPath && !options_.access.metrics && options_.requires_authentication();
  }

  std::optional<ops::HttpResponse> reject(const ops::HttpRequest& head) override {
    const std::string_view path = path_of(head.target);
    const Found found = find_route(head.method, path);
    if (!found.path_known) {
      if (!is_api(path)) return ops::HttpResponse{.status = 404, .content_type = {}, .body = {}};
      return error_response({.status = 404, .code = 404, .message = "there is no such path"});
    }
    const Effect effect = found.route == nullptr ? Effect::reads : found.route->effect;
    if (const auto failure = access_error(options_.access, head, effect, options_.tls))
      return error_response(*failure);
    if (const auto failure = shared_services_->http_authenticator.access_error(head, effect))
      return rejection(*failure, head);
    if (auto answer = reject_compressed(head)) return answer;
    if (found.route != nullptr) return other_cluster(found);
    return error_response(
        {.status = 405, .code = 405, .message = head.method + " is not allowed for this path"});
  }

  bool streams(const ops::HttpRequest& head) override {
    const Found found = find_route(head.method, path_of(head.target));
    return found.route->handler != nullptr && found.route->stream != nullptr;
  }

  void serve(std::shared_ptr<ops::HttpExchange> exchange) override {
    requests_.run(respond(std::move(exchange)));
  }

 private:
  [[nodiscard]] std::optional<ops::HttpResponse> other_cluster(const Found& found) const {
    if (!found.route->path.starts_with("/v3/clusters/*") || found.parts[0] == options_.cluster_id)
      return std::nullopt;
    return error_response({.status = 404,
                           .code = 40403,
                           .message = fmt::format("cluster {} does not exist; the id of this cluster is {}",
                                                  found.parts[0], options_.cluster_id)});
  }

  Task<void> respond(std::shared_ptr<ops::HttpExchange> exchange) {
    const ops::HttpRequest& request = exchange->request();
    Found found = find_route(request.method, path_of(request.target));
    Outcome<AuthenticatedUser> visitor{};
    const bool is_open = found.route->effect == Effect::none || found.route->effect == Effect::enters;
    if (!is_open) visitor = co_await shared_services_->http_authenticator.enter(request);
    if (!visitor) co_return exchange->respond(rejection(visitor.error(), request));
    // Public routes send no requests for the client. They share one cache entry, so they cannot evict users.
    Outcome<std::string> host{};
    if (!is_open) host = shared_services_->addresses.of(request, visitor->user, options_.time());
    if (!host) co_return exchange->respond(error_response(host.error()));
    const auto services = services_->of(*visitor, *host);
    if (!services) co_return exchange->respond(error_response(services.error()));
    auto parameters = parameters_of(request, found.route->effect);
    if (!parameters) co_return exchange->respond(error_response(parameters.error()));
    Call call{.services = **services,
              .kafka = (*services)->kafka,
              .request = request,
              .parts = std::move(found.parts),
              .query = std::move(*parameters),
              .base = address_of(request, options_.tls),
              .visitor = std::move(*visitor)};
    if (needs_relay(call, *found.route)) {
      const auto answered = co_await response_from_other_node(call, *exchange);
      if (!answered) exchange->respond(error_response(answered.error()));
      co_return;
    }
    // A route with both handlers uses the streaming one if the body is chunked.
    const bool comes_in_parts = !request.field("Transfer-Encoding").empty();
    if (found.route->stream != nullptr && (found.route->handler == nullptr || comes_in_parts)) {
      const auto streamed = co_await found.route->stream(call, *exchange);
      if (!streamed) exchange->respond(error_response(streamed.error()));
      co_return;
    }
    auto answered = co_await found.route->handler(call);
    exchange->respond(answered ? std::move(*answered) : error_response(answered.error()));
  }

  const SiteOptions options_;
  std::unique_ptr<SharedServices> shared_services_;
  std::unique_ptr<ServicesByUser> services_;
  Tasks requests_;  // declared last, so that the coroutines are destroyed before the services
};

}  // namespace

std::shared_ptr<ops::HttpSite> make_site(SiteOptions options) {
  return std::make_shared<Site>(std::move(options));
}

}  // namespace esc::http
