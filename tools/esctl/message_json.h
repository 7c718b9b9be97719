// Formats protocol messages as JSON with the protocol's field names. Each object in an array begins a line,
// which suits grep and diff. A field of raw bytes does not compile, because it could hold records or secrets.
#pragma once

#include <concepts>
#include <ranges>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "esc/base/text.h"
#include "esc/wire/api/node_status.h"

namespace esc::esctl {

template <class Value>
[[nodiscard]] std::string message_json(const Value& value, std::size_t depth = 0);

// The visitor for a message's describe() and describe_tagged().
struct MessageJsonFields {
  std::size_t depth = 0;
  std::string text{};

  template <class Value>
  void operator()(std::string_view name, const Value& value, wire::Field /*versions*/ = {}) {
    // A debug bundle stores each document as a file.
    if constexpr (!std::same_as<Value, wire::Array<wire::NodeStatusResponse::Document>>) {
      if (!text.empty()) text += depth == 0 ? ",\n " : ", ";
      text.append(json_string(name)).append(": ").append(message_json(value, depth));
    }
  }
  template <class Value>
  void operator()(int /*tag*/, std::string_view name, const Value& value, wire::Field /*versions*/) {
    (*this)(name, value);
  }
};

template <class Value>
std::string message_json(const Value& value, [[maybe_unused]] std::size_t depth) {
  if constexpr (std::same_as<Value, bool>) {
    return value ? "true" : "false";
  } else if constexpr (std::integral<Value>) {
    return std::to_string(value);
  } else if constexpr (std::same_as<Value, wire::ErrorCode>) {
    return json_string(wire::to_string(value));
  } else if constexpr (std::same_as<Value, wire::Uuid>) {
    return json_string(in_hex(as_text(value.bytes)));
  } else if constexpr (std::same_as<Value, wire::String>) {
    return json_string(value);
  } else if constexpr (requires { value.has_value(); }) {
    return value ? message_json(*value, depth) : "null";
  } else if constexpr (std::ranges::range<Value>) {
    std::string text = "[";
    for (const auto& item : value) {
      if (text.size() > 1) text += ',';
      if constexpr (std::is_class_v<std::ranges::range_value_t<Value>>)
        text.append("\n").append(2 * (depth + 1), ' ');
      text += message_json(item, depth + 1);
    }
    return std::move(text) + "]";
  } else {
    MessageJsonFields fields{.depth = depth};
    Value::describe(fields, value);
    if constexpr (requires { Value::describe_tagged(fields, value); }) Value::describe_tagged(fields, value);
    return "{" + std::move(fields.text) + "}";
  }
}

}  // namespace esc::esctl
