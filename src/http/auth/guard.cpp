#include "guard.h"

#include <arpa/inet.h>
#include <fmt/format.h>

#include <algorithm>
#include <string>

#include "../proxy.h"

namespace esc::http {

namespace {

bool is_address(std::string_view host) {
  unsigned char bytes[16];
  const std::string text(host);
  return ::inet_pton(AF_INET, text.c_str(), bytes) == 1 || ::inet_pton(AF_INET6, text.c_str(), bytes) == 1;
}

// Returns false if a page of another origin caused the request. Clients other than browsers send no Origin.
//
// A proxy may rewrite the Host header. The check then relies on Sec-Fetch-Site, which a page cannot forge.
// Browsers omit that header without TLS, so X-Forwarded-Host is the fallback. A page that set
// X-Forwarded-Host would trigger a CORS preflight (OPTIONS), which the node rejects.
bool own_origin(const Access& access, const ops::HttpRequest& request, bool tls) {
  std::string_view origin = request.field("Origin");
  const std::string_view site = request.field("Sec-Fetch-Site");
  if (origin.empty()) {
    const bool link = request.method == "GET" && request.field("Sec-Fetch-Mode") == "navigate";
    return link || site.empty() || site == "same-origin" || site == "none";
  }
  if (site == "cross-site" || site == "same-site") return false;
  // The scheme is part of the origin (RFC 6454, 5). An https origin on a plaintext port is a proxy that
  // terminates TLS, which need not send X-Forwarded-Proto.
  const bool plaintext = origin.starts_with("http://") && address_of(request, tls).starts_with("http://");
  if (!plaintext && !origin.starts_with("https://")) return false;
  origin.remove_prefix(origin.find("://") + 3);
  if (origin.empty()) return false;
  if (equals_ignoring_case(origin, request.field("Host"))) return true;
  const bool forwarded = equals_ignoring_case(origin, first_of(request.field("X-Forwarded-Host")));
  return (site == "same-origin" || forwarded) && is_allowed_host(access, host_in(origin));
}

std::optional<ApiError> forbidden(std::string message) {
  return ApiError{.status = 403, .code = 40301, .message = std::move(message)};
}

}  // namespace

std::string_view host_in(std::string_view authority) {
  if (authority.starts_with('[')) {
    const std::size_t end = authority.find(']');
    return end == std::string_view::npos ? std::string_view() : authority.substr(1, end - 1);
  }
  return authority.substr(0, authority.find(':'));
}

// An attacker can point a domain at this node (DNS rebinding), but the Host header then contains that domain
// and not an IP address or one of the node's names.
bool is_allowed_host(const Access& access, std::string_view host) {
  const auto is_host = [host](const std::string& name) { return equals_ignoring_case(name, host); };
  return is_address(host) || equals_ignoring_case(host, "localhost") ||
         std::ranges::any_of(access.host_names, is_host);
}

std::optional<ApiError> access_error(const Access& access, const ops::HttpRequest& request, Effect effect,
                                     bool tls) {
  if (effect == Effect::watches) return std::nullopt;
  const std::string_view host = host_in(request.field("Host"));
  if (!host.empty() && !is_allowed_host(access, host)) {
    return forbidden(fmt::format(
        "this node does not accept the host name {}: use its IP address, or add the name to http.host_names",
        host));
  }
  if (!own_origin(access, request, tls)) {
    return forbidden(
        "cross-origin requests are not allowed. A proxy must forward the browser's Host header (or set "
        "X-Forwarded-Host) and set X-Forwarded-Proto, and the host name must be in http.host_names");
  }
  if (!access.read) {
    return forbidden(
        "this address serves only /metrics, /livez and /readyz. To allow reads, set "
        "http.allow_read = true in the node's configuration");
  }
  if (effect == Effect::changes && !access.changes) {
    return forbidden(
        "this address is read-only. To allow changes, set http.allow_changes = true in the "
        "node's configuration");
  }
  return std::nullopt;
}

std::optional<ApiError> missing_credentials_error(const Access& access, const ops::HttpRequest& request,
                                                  Effect effect, Proof proof) {
  if (effect == Effect::none) return std::nullopt;
  if (!access.takes_passwords) {
    return forbidden(fmt::format(
        "authentication is required, but is disabled on this address because passwords would be sent "
        "unencrypted. Set admin.tls = true in the node's configuration, or set admin.listen to a loopback "
        "address{}",
        effect == Effect::watches ? "; http.allow_metrics = true serves /metrics without authentication"
                                  : ""));
  }
  const bool enters = effect == Effect::enters;
  if (proof == Proof::none && !enters) {
    return ApiError{.status = 401,
                    .code = 40101,
                    .message =
                        "authentication is required: log in to the console, use HTTP Basic, or send a bearer "
                        "token from an issuer in [oauth]"};
  }
  const bool needs_own_page = enters || (effect == Effect::changes && proof == Proof::cookie);
  if (needs_own_page && request.field(kConsoleField).empty()) {
    return forbidden(
        fmt::format("a change that uses a session cookie requires the header {}, which the console sends. "
                    "Other clients must use HTTP Basic or a bearer token",
                    kConsoleField));
  }
  return std::nullopt;
}

}  // namespace esc::http
