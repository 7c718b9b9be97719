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

// Programs are told how to log in. A browser would ask for a password itself, and then send it with whatever
// any page asks for: it gets the console's page instead.
ops::HttpAnswer refusal(const Trouble& trouble, const ops::HttpRequest& request) {
  ops::HttpAnswer answer = trouble_answer(trouble);
  const bool is_browser = !request.field(kConsoleField).empty() || !request.field("Sec-Fetch-Site").empty() ||
                          !request.field("Origin").empty();
  const char* const challenge = bearer_token(request).empty()
                                    ? R"(Basic realm="EventStreamCore", charset="UTF-8")"
                                    : R"(Bearer realm="EventStreamCore", error="invalid_token")";
  if (trouble.status == kNotLoggedIn && !is_browser) answer.fields.push_back({"WWW-Authenticate", challenge});
  return answer;
}

// RFC 9110, 15.5.16: a client that gets this response can repeat the request without compression.
std::optional<ops::HttpAnswer> reject_compressed(const ops::HttpRequest& head) {
  const std::string_view coding = head.field("Content-Encoding");
  // Some clients put a character set into this header, and send a plain body.
  constexpr std::array kCompressions = {"gzip", "x-gzip",   "deflate", "br",
                                        "zstd", "compress", "snappy",  "lz4"};
  const auto is_used = [&](std::string_view name) {
    return is_same_word(coding.substr(0, coding.find(',')), name);
  };
  if (head.method == "GET" || std::ranges::none_of(kCompressions, is_used)) return std::nullopt;
  ops::HttpAnswer answer = trouble_answer(
      {.status = 415,
       .code = 415,
       .message =
           fmt::format("Content-Encoding: {} is not supported; send the body uncompressed", shown(coding))});
  answer.fields.push_back({"Accept-Encoding", "identity"});
  return answer;
}

// Where programs ask, which read an answer of any kind as JSON.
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
    house_ = std::make_unique<House>(context, options_);
    services_ = std::make_unique<ServicesByUser>(*house_);
  }

  bool guards(std::string_view path) override {
    return path == ops::kMetricsPath && !options_.access.metrics && options_.needs_login();
  }

  std::optional<ops::HttpAnswer> refuse(const ops::HttpRequest& head) override {
    const std::string_view path = path_of(head.target);
    const Found found = find_route(head.method, path);
    if (!found.path_known) {
      if (!is_api(path)) return ops::HttpAnswer{.status = 404, .content_type = {}, .body = {}};
      return trouble_answer({.status = 404, .code = 404, .message = "there is no such path"});
    }
    const Effect effect = found.route == nullptr ? Effect::reads : found.route->effect;
    if (const auto trouble = objection(options_.access, head, effect, options_.tls))
      return trouble_answer(*trouble);
    if (const auto trouble = house_->gate.objection(head, effect)) return refusal(*trouble, head);
    if (auto answer = reject_compressed(head)) return answer;
    if (found.route != nullptr) return other_cluster(found);
    return trouble_answer(
        {.status = 405, .code = 405, .message = head.method + " is not allowed for this path"});
  }

  bool streams(const ops::HttpRequest& head) override {
    const Found found = find_route(head.method, path_of(head.target));
    return found.route->answer != nullptr && found.route->stream != nullptr;
  }

  void serve(std::shared_ptr<ops::HttpExchange> exchange) override {
    requests_.run(answer(std::move(exchange)));
  }

 private:
  [[nodiscard]] std::optional<ops::HttpAnswer> other_cluster(const Found& found) const {
    if (!found.route->path.starts_with("/v3/clusters/*") || found.parts[0] == options_.cluster_id)
      return std::nullopt;
    return trouble_answer({.status = 404,
                           .code = 40403,
                           .message = fmt::format("cluster {} does not exist; the id of this cluster is {}",
                                                  found.parts[0], options_.cluster_id)});
  }

  Task<void> answer(std::shared_ptr<ops::HttpExchange> exchange) {
    const ops::HttpRequest& request = exchange->request();
    Found found = find_route(request.method, path_of(request.target));
    Outcome<Visitor> visitor{};
    const bool is_open = found.route->effect == Effect::none || found.route->effect == Effect::enters;
    if (!is_open) visitor = co_await house_->gate.enter(request);
    if (!visitor) co_return exchange->answer(refusal(visitor.error(), request));
    // Open routes send no requests for the client. They share one entry, so that they cannot evict the
    // users'.
    Outcome<std::string> host{};
    if (!is_open) host = house_->addresses.of(request, visitor->user, options_.time());
    if (!host) co_return exchange->answer(trouble_answer(host.error()));
    const auto services = services_->of(*visitor, *host);
    if (!services) co_return exchange->answer(trouble_answer(services.error()));
    auto parameters = parameters_of(request, found.route->effect);
    if (!parameters) co_return exchange->answer(trouble_answer(parameters.error()));
    Call call{.services = **services,
              .kafka = (*services)->kafka,
              .request = request,
              .parts = std::move(found.parts),
              .query = std::move(*parameters),
              .base = address_of(request, options_.tls),
              .visitor = std::move(*visitor)};
    if (lives_elsewhere(call, *found.route)) {
      const auto answered = co_await answer_from_elsewhere(call, *exchange);
      if (!answered) exchange->answer(trouble_answer(answered.error()));
      co_return;
    }
    // Which has both answers a body as it comes when its length is not known.
    const bool comes_in_parts = !request.field("Transfer-Encoding").empty();
    if (found.route->stream != nullptr && (found.route->answer == nullptr || comes_in_parts)) {
      const auto streamed = co_await found.route->stream(call, *exchange);
      if (!streamed) exchange->answer(trouble_answer(streamed.error()));
      co_return;
    }
    auto answered = co_await found.route->answer(call);
    exchange->answer(answered ? std::move(*answered) : trouble_answer(answered.error()));
  }

  const SiteOptions options_;
  std::unique_ptr<House> house_;
  std::unique_ptr<ServicesByUser> services_;
  Tasks requests_;  // end before what they use
};

}  // namespace

std::shared_ptr<ops::HttpSite> make_site(SiteOptions options) {
  return std::make_shared<Site>(std::move(options));
}

}  // namespace esc::http
