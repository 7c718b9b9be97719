// A JSON value to print: objects keep the order in which their members were added.
#pragma once

#include <concepts>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "esc/base/text.h"

namespace esc::esctl {

class Json {
 public:
  Json() = default;  // null
  Json(bool value) : scalar_(value ? "true" : "false") {}
  template <std::integral T>
    requires(!std::same_as<T, bool>)
  Json(T value) : scalar_(std::to_string(value)) {}
  Json(double value);
  Json(std::string_view value) : scalar_(json_string(value)) {}
  Json(const char* value) : scalar_(json_string(value)) {}
  Json(const std::string& value) : scalar_(json_string(value)) {}

  [[nodiscard]] static Json array() { return Json(Kind::array); }
  [[nodiscard]] static Json object() { return Json(Kind::object); }
  // Wraps a text that is already JSON.
  [[nodiscard]] static Json encoded(std::string text) {
    Json json;
    json.scalar_ = std::move(text);
    return json;
  }

  // Appends an item to an array.
  Json& push(Json item) {
    items_.push_back(std::move(item));
    return *this;
  }
  // Adds a member to an object.
  Json& set(std::string_view key, Json item) {
    keys_.push_back(json_string(key));
    return push(std::move(item));
  }

  // Formats the value with two-space indentation and no trailing newline. `indent` is its nesting depth.
  [[nodiscard]] std::string text(std::size_t indent = 0) const;

 private:
  enum class Kind : std::uint8_t { scalar, array, object };
  explicit Json(Kind kind) : kind_(kind) {}
  void write(std::string& out, std::size_t indent) const;

  Kind kind_ = Kind::scalar;
  std::string scalar_ = "null";    // encoded as JSON
  std::vector<std::string> keys_;  // an object's keys, encoded as JSON
  std::vector<Json> items_;
};

// Returns JSON null for a negative value, which stands for "unknown".
[[nodiscard]] inline Json json_or_null(std::int64_t value) {
  return value < 0 ? Json() : Json(value);
}

[[nodiscard]] Json json_array(const auto& items) {
  Json json = Json::array();
  for (const auto& item : items) json.push(item);
  return json;
}

}  // namespace esc::esctl
