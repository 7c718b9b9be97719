// The JSON type for building output. Objects keep their members in insertion order.
//
// Callers sanitize user-supplied text with esc::utf8, so that the output is always valid UTF-8.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

namespace esc::json {

using Json = nlohmann::ordered_json;

// Serializes the value on one line. Invalid UTF-8 is replaced with U+FFFD.
[[nodiscard]] std::string text_of(const Json& json);

// Returns the number, or JSON null if it is negative.
[[nodiscard]] inline Json or_null(std::int64_t value) {
  return value < 0 ? Json(nullptr) : Json(value);
}

}  // namespace esc::json
