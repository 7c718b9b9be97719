#include "proxy.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "auth/guard.h"

namespace esc::http {

namespace {

// The parts of a URL, for example "https", "events.example:8443" and "/console".
struct AddressParts {
  std::string scheme;
  std::string host;
  std::string path{};  // without a trailing slash

  [[nodiscard]] std::string text() const { return fmt::format("{}://{}{}", scheme, host, path); }
};

std::string without_slash(std::string_view path) {
  while (path.ends_with('/')) path.remove_suffix(1);
  return std::string(path);
}

AddressParts parts_of(const ops::HttpRequest& request, bool tls) {
  const std::string_view scheme = first_of(request.field("X-Forwarded-Proto"));
  const std::string_view host = first_of(request.field("X-Forwarded-Host"));
  const std::string_view path = first_of(request.field("X-Forwarded-Prefix"));
  const bool secure = scheme.empty() ? tls : scheme == "https" || scheme == "wss";
  return {.scheme = secure ? "https" : "http",
          .host = std::string(host.empty() ? request.field("Host") : host),
          .path = path.starts_with('/') ? without_slash(path) : std::string()};
}

// Returns true if the path is safe in a Set-Cookie header, where a semicolon starts a new attribute.
bool is_plain_path(std::string_view path) {
  return std::ranges::all_of(path, [](char c) { return c > ' ' && c < '\x7f' && c != ';'; });
}

// Splits the URL of the console's page, which has no file name and ends with a slash.
AddressParts parts_of(std::string_view address) {
  address = address.substr(0, address.find_first_of("?#"));
  const std::size_t colon = std::min(address.find("://"), address.size());
  const std::string_view rest = address.substr(std::min(colon + 3, address.size()));
  const std::size_t slash = std::min(rest.find('/'), rest.size());
  const std::string_view path = rest.substr(slash);
  return {.scheme = std::string(address.substr(0, colon)),
          .host = std::string(rest.substr(0, slash)),
          .path = without_slash(path.substr(0, path.rfind('/') + 1))};
}

Omission no_host(const AddressParts& given) {
  return {.what = "host",
          .effect = fmt::format("Links in responses begin with {}, and the node may reject changes from this "
                                "page as cross-origin requests.",
                                given.text()),
          .lines = {{"nginx", "proxy_set_header Host $http_host;"}}};
}

Omission no_scheme(const AddressParts& given) {
  return {.what = "scheme",
          .effect = fmt::format(
              "Links in responses begin with {}{}.", given.scheme,
              given.scheme == "http" ? ", and the browser may send the session cookie unencrypted" : ""),
          .lines = {{"nginx", "proxy_set_header X-Forwarded-Proto $scheme;"},
                    {"apache", "RequestHeader set X-Forwarded-Proto expr=%{REQUEST_SCHEME}"}}};
}

Omission no_path(const std::string& path) {
  return {.what = "path",
          .effect = fmt::format(
              "Links in responses lack the prefix {}, so clients that follow them use the wrong URL.", path),
          .lines = {{"nginx", fmt::format("proxy_set_header X-Forwarded-Prefix {};", path)},
                    {"apache", fmt::format("RequestHeader set X-Forwarded-Prefix {}", path)},
                    {"caddy", fmt::format("header_up X-Forwarded-Prefix {}", path)},
                    {"traefik", fmt::format("stripPrefix: {{ prefixes: [{}] }}", path)}}};
}

Omission no_websocket(const std::string& path) {
  return {
      .what = "websocket",
      .effect = "The proxy blocks WebSocket connections, so the console uses HTTP requests for live updates.",
      .lines = {{"nginx",
                 "proxy_http_version 1.1; proxy_set_header Upgrade $http_upgrade; proxy_set_header "
                 "Connection upgrade;"},
                {"apache", fmt::format("ProxyPass {}/ http://127.0.0.1:9644/ upgrade=websocket", path)}}};
}

Omission no_name(std::string_view host) {
  return {.what = "name",
          .effect = fmt::format("The host name {} is not in http.host_names. The node rejects changes, and "
                                "will reject all requests once the proxy forwards that name.",
                                host),
          .lines = {{"escd.toml", fmt::format("http.host_names = \"{}\"", host)}}};
}

}  // namespace

std::string_view first_of(std::string_view field) {
  field = field.substr(0, field.find(','));
  while (field.ends_with(' ')) field.remove_suffix(1);
  return field;
}

std::string address_of(const ops::HttpRequest& request, bool tls) {
  return parts_of(request, tls).text();
}

BrowserRoute browser_route(const ops::HttpRequest& request, bool tls) {
  AddressParts parts = parts_of(request, tls);
  return {.is_encrypted = tls || parts.scheme == "https",
          .path = is_plain_path(parts.path) ? std::move(parts.path) : std::string()};
}

std::vector<Omission> missing_proxy_settings(const SiteOptions& options, const ops::HttpRequest& request,
                                             const PageView& page) {
  const AddressParts given = parts_of(request, options.tls);
  const AddressParts wanted = parts_of(page.address);
  std::vector<Omission> all;
  if (!equals_ignoring_case(given.host, wanted.host)) all.push_back(no_host(given));
  if (given.scheme != wanted.scheme) all.push_back(no_scheme(given));
  if (given.path != wanted.path) all.push_back(no_path(wanted.path));
  if (!page.has_websocket) all.push_back(no_websocket(wanted.path));
  if (const std::string_view host = host_in(wanted.host); !is_allowed_host(options.access, host))
    all.push_back(no_name(host));
  return all;
}

}  // namespace esc::http
