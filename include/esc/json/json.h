// JSON that is written. Members keep the order in which they were added.
//
// Text of users goes in as clients are told it (esc::utf8), so it is always valid.
#pragma once

#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>

namespace esc::json {

using Json = nlohmann::ordered_json;

// In one line. Bytes that are no UTF-8 are replaced.
[[nodiscard]] inline std::string text_of(const Json& json) {
  return json.dump(-1, ' ', false, Json::error_handler_t::replace);
}

// Of a number that is negative when there is none.
[[nodiscard]] inline Json or_null(std::int64_t value) {
  return value < 0 ? Json(nullptr) : Json(value);
}

}  // namespace esc::json
