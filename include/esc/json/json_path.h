// Finds a field by its path in unvalidated JSON, such as a record's value. It builds no parse tree, so a
// search can filter records as fast as it reads them.
//
// In malformed JSON, only fields before the error may be found.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace esc::json {

// The path customer.city is {"customer", "city"}. An empty path selects the whole value.
using JsonPath = std::vector<std::string>;

// Parses a path. Names may be quoted, as in a."b.c". Returns nullopt for an empty name or an unclosed quote.
[[nodiscard]] std::optional<JsonPath> json_path(std::string_view text);

// Calls `take` with the source text of each value at `path`. Stops and returns true as soon as `take` returns
// true, and returns false if that never happens. If the path passes through an array, every element is
// searched. Null values are treated as missing.
bool any_value_at(std::string_view json, const JsonPath& path,
                  const std::function<bool(std::string_view)>& take);

// Returns the first value at `path`, or nullopt if there is none.
[[nodiscard]] std::optional<std::string_view> value_at(std::string_view json, const JsonPath& path);

}  // namespace esc::json
