// Who may ask for what: which pages an address opens, and that a browser asks for the node's own pages only.
#pragma once

#include <optional>
#include <string_view>

#include "../names.h"
#include "../routes.h"
#include "esc/http/site.h"

namespace esc::http {

// Trouble when the request shall not be answered. `tls` is true if the port uses TLS.
[[nodiscard]] std::optional<ApiError> objection(const Access& access, const ops::HttpRequest& request,
                                                Effect effect, bool tls = false);

// "node" of "node:9644", "::1" of "[::1]:9644".
[[nodiscard]] std::string_view host_in(std::string_view authority);
[[nodiscard]] bool is_same_word(std::string_view a, std::string_view b);  // in capitals or not
// Addresses, and the names of this node.
[[nodiscard]] bool goes_by(const Access& access, std::string_view host);

// The console sends this field. Pages of others cannot: a browser would first ask with OPTIONS, which is
// refused.
inline constexpr std::string_view kConsoleField = "X-EventStreamCore-Console";

// What shows from whom a request is. Browsers send a cookie by themselves, whichever page makes them ask.
enum class Proof : std::uint8_t { none, cookie, field, token };
// Trouble when the request needs a login, and brings none that can count.
[[nodiscard]] std::optional<ApiError> login_objection(const Access& access, const ops::HttpRequest& request,
                                                      Effect effect, Proof proof);

}  // namespace esc::http
