// Parses the untrusted JSON of tokens and keys without throwing exceptions.
#pragma once

#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace esc::auth {

using Json = nlohmann::json;

// Returns nullopt if the text is not a JSON object.
[[nodiscard]] inline std::optional<Json> parse_object(std::string_view text) {
  Json parsed = Json::parse(text.begin(), text.end(), nullptr, false);
  if (!parsed.is_object()) return std::nullopt;
  return std::optional<Json>(std::move(parsed));
}

// Returns an empty string if the member is missing or is not a string.
[[nodiscard]] inline std::string text_member(const Json& object, const std::string& name) {
  const auto found = object.find(name);
  return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
}

}  // namespace esc::auth
