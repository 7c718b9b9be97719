// Finds a field by its path in unvalidated JSON, such as a record's value. It builds no parse tree, so a
// search can filter records as fast as it reads them.
//
// In malformed or truncated JSON, only fields before the error may be found.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

namespace esc::json {

// A member name or an array index. A negative index counts from the end.
using JsonStep = std::variant<std::string, std::int64_t>;

struct JsonPath {
  std::vector<JsonStep> steps{};  // empty for the whole value
  // A member can itself be named "$" or "a[0]". These steps treat such characters as part of the names. They
  // are empty if they would equal `steps`.
  std::vector<JsonStep> literal_steps{};
};

// Parses a path such as a.b, a."b.c", $.a[0]['b c'] or .a[].b. Returns nullopt if it is malformed.
[[nodiscard]] std::optional<JsonPath> json_path(std::string_view text);

// Calls `take` with the source text of each value at `path`, including null. Stops and returns true as soon
// as `take` returns true. If a name is applied to an array, every element is searched.
bool any_value_at(std::string_view json, const JsonPath& path,
                  const std::function<bool(std::string_view)>& take);

// Returns the first value at `path` that is not null, or nullopt if there is none.
[[nodiscard]] std::optional<std::string_view> value_at(std::string_view json, const JsonPath& path);

}  // namespace esc::json
