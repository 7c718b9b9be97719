#include "call.h"

#include <fmt/format.h>

#include <iterator>

#include "esc/base/quantity.h"
#include "esc/base/saved_text.h"

namespace esc::http {

Outcome<json::JsonView> Call::object() const {
  const auto body = json::JsonView::parse(request.body);
  if (!body) return std::unexpected(json_syntax_error(request.body));
  if (!body->is_object()) return reject(400, "the body must be a JSON object");
  return *body;
}

ApiError json_syntax_error(std::string_view text, json::LinePlace begins) {
  if (decode_saved_text(text) != text) {
    return {.status = 400,
            .code = 400,
            .message = "the body has a byte order mark or is in UTF-16; JSON must be plain UTF-8"};
  }
  const json::JsonFault fault = json::fault_in(text);
  return {.status = 400,
          .code = 400,
          .message = fmt::format("the body cannot be read as JSON: {} ({})", fault.why,
                                 begins.behind(text.substr(0, fault.at)).in_words())};
}

Outcome<std::int32_t> index_of(const std::string& text, std::string_view what) {
  const auto value = parse_integer(text);
  if (!value || *value < 0 || *value > INT32_MAX)
    return reject(404, fmt::format("{} is not a valid {}", text, what));
  return static_cast<std::int32_t>(*value);
}

std::string percent_encoded(std::string_view text) {
  constexpr std::string_view kPlain = "-._~";
  std::string out;
  for (const char c : text) {
    const bool plain =
        (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || kPlain.contains(c);
    if (plain) out.push_back(c);
    if (!plain) fmt::format_to(std::back_inserter(out), "%{:02X}", static_cast<std::uint8_t>(c));
  }
  return out;
}

ops::HttpResponse error_response(const ApiError& failure) {
  return json_response({{"error_code", failure.code}, {"message", failure.message}}, failure.status);
}

}  // namespace esc::http
