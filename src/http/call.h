// The context that an HTTP handler receives, and helpers for building its response.
#pragma once

#include <cstdint>
#include <map>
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
  std::vector<std::string> parts;  // the path segments that match each '*' of the route
  // The query parameters. If a name occurs more than once, its last value is used.
  std::map<std::string, std::string> query;
  std::string base;  // this node's URL for the client: "http://HOST:PORT/PATH"
  AuthenticatedUser visitor;

  // Parses the body, which must be a JSON object. The view stays valid for the lifetime of the request.
  [[nodiscard]] Outcome<json::JsonView> object() const;
};

// Returns an error that explains why `text` is not valid JSON, with the line and column.
[[nodiscard]] ApiError json_syntax_error(std::string_view text, json::LinePlace begins = {});

using HandlerResult = Outcome<ops::HttpResponse>;

[[nodiscard]] inline ops::HttpResponse json_response(const Json& json, unsigned status = 200) {
  return {.status = status, .content_type = "application/json", .body = json::text_of(json)};
}
[[nodiscard]] ops::HttpResponse error_response(const ApiError& failure);
[[nodiscard]] inline ops::HttpResponse no_content() {
  return {.status = 204, .content_type = {}, .body = {}};
}

// Parses a numeric path segment. `what` names it in the error, for example "partition".
[[nodiscard]] Outcome<std::int32_t> index_of(const std::string& text, std::string_view what);

[[nodiscard]] std::string percent_encoded(std::string_view text);

}  // namespace esc::http
