// A request on its way through a handler, and what handlers are.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/session.h"
#include "esc/async_client/kafka.h"
#include "esc/json/json_view.h"
#include "esc/json/line_place.h"
#include "esc/ops/http_site.h"
#include "fields.h"
#include "names.h"

namespace esc::http {

class Services;

struct Call {
  Services& services;
  Kafka& kafka;
  const ops::HttpRequest& request;
  std::vector<std::string> parts;            // of the path, where the route has a '*'
  std::map<std::string, std::string> query;  // the last one of a name counts; read by Fields
  std::string base;                          // "http://HOST:PORT/PATH", as the client calls this node
  AuthenticatedUser visitor;

  // The body, which has to be an object. The view is valid as long as the request.
  [[nodiscard]] Outcome<json::JsonView> object() const;
};

// Why this text cannot be read as JSON, with its line and column.
[[nodiscard]] ApiError no_json(std::string_view text, json::LinePlace begins = {});

using HandlerResult = Outcome<ops::HttpResponse>;

[[nodiscard]] inline ops::HttpResponse json_response(const Json& json, unsigned status = 200) {
  return {.status = status, .content_type = "application/json", .body = json::text_of(json)};
}
[[nodiscard]] ops::HttpResponse error_response(const ApiError& failure);
[[nodiscard]] inline ops::HttpResponse no_content() {
  return {.status = 204, .content_type = {}, .body = {}};
}

// A number in a path.
[[nodiscard]] Outcome<std::int32_t> index_of(const std::string& text, std::string_view what);

[[nodiscard]] std::string percent_encoded(std::string_view text);
// Nothing: a % without two digits.
[[nodiscard]] std::optional<std::string> percent_decoded(std::string_view text);

}  // namespace esc::http
