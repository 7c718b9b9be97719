// Fields of JSON that nobody has looked at: found in the bytes of an event without taking it apart, so that
// many events are searched as fast as they are read. Pure.
//
// What is no JSON has no fields, or some of those before the place where it goes wrong.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace esc::json {

// customer.city is {"customer", "city"}; without names it is the whole.
using JsonPath = std::vector<std::string>;

// Names may stand in quotes: a."b.c". Nothing: one of them is empty, or a quotation mark has no end.
[[nodiscard]] std::optional<JsonPath> json_path(std::string_view text);

// Calls `take` for each value there, as it is written, until it returns true; any element of a list may lead
// there. Nulls are passed over like what is missing. Returns whether `take` has returned true.
bool any_value_at(std::string_view json, const JsonPath& path,
                  const std::function<bool(std::string_view)>& take);

// The first of them; nothing: there is none.
[[nodiscard]] std::optional<std::string_view> value_at(std::string_view json, const JsonPath& path);

}  // namespace esc::json
