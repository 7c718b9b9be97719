// The routing table, which maps an HTTP method and path to a handler.
#pragma once

#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "call.h"
#include "names.h"

namespace esc::http {

// The kind of access that a route needs:
// - `none`: the route is public.
// - `enters`: the route logs a user in or out.
// - `watches`: the route reads metrics.
// - `reads`: the route reads the cluster's data.
// - `changes`: the route modifies the cluster's data.
enum class Effect : std::uint8_t { none, enters, watches, reads, changes };

struct Route {
  std::string_view method;
  std::string_view path;  // '*' matches one path segment
  Effect effect = Effect::reads;
  // A route has `handler`, `stream` or both. If it has both, `stream` handles requests with a chunked body.
  Task<HandlerResult> (*handler)(Call&) = nullptr;
  // A handler that writes its own response. If it returns an error instead, the caller sends that error.
  Task<Outcome<void>> (*stream)(Call&, ops::HttpExchange&) = nullptr;
};

[[nodiscard]] std::span<const Route> routes();

struct Found {
  const Route* route = nullptr;  // null if no route matches both the method and the path
  bool path_known = false;
  std::vector<std::string> parts{};
};
[[nodiscard]] Found find_route(std::string_view method, std::string_view path);

[[nodiscard]] std::map<std::string, std::string> query_of(std::string_view target);
// Returns the query parameters. For a POST request that only reads data, the result also includes the form
// fields of the body. Clients use such a POST when their parameters, such as the offsets of many partitions,
// are too long for a URL.
[[nodiscard]] Outcome<std::map<std::string, std::string>> parameters_of(const ops::HttpRequest& request,
                                                                        Effect effect);
[[nodiscard]] inline std::string_view path_of(std::string_view target) {
  return target.substr(0, target.find_first_of("?#"));
}

}  // namespace esc::http
