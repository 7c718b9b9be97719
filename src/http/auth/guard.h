// The checks that run before a handler. They enforce the port's Access settings, and protect against
// cross-site request forgery and DNS rebinding.
#pragma once

#include <optional>
#include <string_view>

#include "../names.h"
#include "../routes.h"
#include "esc/base/saved_text.h"
#include "esc/http/site.h"

namespace esc::http {

// Returns an error if the request must be rejected. `tls` is true if the port uses TLS.
[[nodiscard]] std::optional<ApiError> access_error(const Access& access, const ops::HttpRequest& request,
                                                   Effect effect, bool tls = false);

// Returns the host without the port: "node" for "node:9644", and "::1" for "[::1]:9644".
[[nodiscard]] std::string_view host_in(std::string_view authority);
// Returns true if `host` is an IP address, localhost or one of this node's host names.
[[nodiscard]] bool is_allowed_host(const Access& access, std::string_view host);

// The header that marks a request from the console. A page of another origin cannot send it, because the node
// rejects the browser's CORS preflight (OPTIONS).
inline constexpr std::string_view kConsoleField = "X-EventStreamCore-Console";

// The kind of credentials in a request. `field` is a password or session in the Authorization header. A
// cookie needs extra checks, because a browser attaches it regardless of which page causes the request.
enum class Proof : std::uint8_t { none, cookie, field, token };
// Returns an error if the request requires authentication but has no acceptable kind of credentials.
[[nodiscard]] std::optional<ApiError> missing_credentials_error(const Access& access,
                                                                const ops::HttpRequest& request,
                                                                Effect effect, Proof proof);

}  // namespace esc::http
