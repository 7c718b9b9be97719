#include "esc/ops/https_get.h"

#include <boost/asio/io_context.hpp>
#include <optional>
#include <utility>

#include "esc/base/quantity.h"

namespace esc::ops {
namespace {

constexpr std::string_view kHttps = "https://";

struct HttpsUrl {
  std::string_view authority;  // the host and the port, as they are written
  std::string_view target;
};

std::optional<HttpsUrl> parse_https_url(std::string_view url) {
  if (!url.starts_with(kHttps)) return std::nullopt;
  for (const char letter : url)
    if (letter <= ' ' || letter > '~' || letter == '@' || letter == '#') return std::nullopt;
  url.remove_prefix(kHttps.size());
  const std::string_view authority = url.substr(0, url.find('/'));
  const std::size_t colon = authority.find(':', authority.starts_with('[') ? authority.find(']') : 0);
  const std::string_view host = authority.substr(0, colon);
  const auto port = parse_integer(colon == std::string_view::npos ? "443" : authority.substr(colon + 1));
  if (host.empty() || host == "[]" || !port || *port < 1 || *port > 65'535) return std::nullopt;
  return HttpsUrl{.authority = authority,
                  .target = authority.size() < url.size() ? url.substr(authority.size()) : "/"};
}

}  // namespace

bool is_https_url(std::string_view url) {
  return parse_https_url(url).has_value();
}

Result<HttpsCall> https_call(const std::string& url, std::size_t bytes_max, Nanos timeout,
                             const HttpsRoute& route) {
  const std::optional<HttpsUrl> parsed = parse_https_url(url);
  if (!parsed) return fail(Errc::invalid_argument, url + " does not have the form https://HOST/PATH");
  return HttpsCall{.options = {.authority = std::string(parsed->authority),
                               .security = HttpSecurity::verified_tls,
                               .body_bytes_max = bytes_max,
                               .connect_timeout = timeout,
                               .total_timeout = timeout,
                               .route = route},
                   .request = {.method = "GET",
                               .target = std::string(parsed->target),
                               .fields = {{"Accept", "application/json, application/jwk-set+json, */*;q=0.1"},
                                          {"User-Agent", "escd"}},
                               .body = {}}};
}

Result<std::string> https_get(const std::string& url, std::size_t bytes_max, Nanos timeout,
                              const HttpsRoute& route) {
  const Result<HttpsCall> call = https_call(url, bytes_max, timeout, route);
  if (!call) return std::unexpected(call.error());
  boost::asio::io_context context;
  HttpClient client(context);
  Result<HttpResponse> response;
  client.send(call->options, call->request,
              [&response](Result<HttpResponse> received) { response = std::move(received); });
  context.run();
  client.close();
  const std::string via = route.proxy.empty() ? "" : " through the proxy " + route.proxy;
  if (!response) return fail(response.error().code, url + via + ": " + response.error().message);
  if (response->status != 200)
    return fail(Errc::not_found, url + " returned status " + std::to_string(response->status));
  return std::move(response->body);
}

}  // namespace esc::ops
