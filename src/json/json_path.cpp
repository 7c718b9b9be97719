#include "esc/json/json_path.h"

#include <algorithm>
#include <span>

#include "esc/base/quantity.h"
#include "esc/json/json_cursor.h"
#include "esc/json/json_string.h"
#include "esc/json/json_view.h"

namespace esc::json {

namespace {

using PathRest = std::span<const JsonStep>;
using TakeValue = std::function<bool(std::string_view)>;

bool find_in(std::string_view value, PathRest path, const TakeValue& take, int depth);

bool find_in_object(std::string_view object, PathRest path, const TakeValue& take, int depth) {
  const auto* const name = std::get_if<std::string>(&path.front());
  if (name == nullptr) return false;
  JsonCursor cursor = JsonCursor::within(object);
  while (const auto member = cursor.take_member()) {
    const std::string_view plain = member->name.substr(1, member->name.size() - 2);
    const bool is_it = plain.contains('\\') ? unescaped(plain) == *name : plain == *name;
    if (is_it && find_in(member->value, path.subspan(1), take, depth + 1)) return true;
  }
  return false;
}

bool find_in_list(std::string_view list, PathRest path, const TakeValue& take, int depth) {
  JsonCursor cursor = JsonCursor::within(list);
  if (const auto* const index = std::get_if<std::int64_t>(&path.front())) {
    std::int64_t ahead = *index < 0 ? *index + count_elements(list) : *index;
    auto item = cursor.take_item();
    for (; item && ahead > 0; --ahead) item = cursor.take_item();
    return item && ahead == 0 && find_in(*item, path.subspan(1), take, depth + 1);
  }
  while (const auto item = cursor.take_item()) {
    if (find_in(*item, path, take, depth + 1)) return true;
  }
  return false;
}

bool find_in(std::string_view value, PathRest path, const TakeValue& take, int depth) {
  if (value.empty() || depth > kJsonDepthMax) return false;
  if (path.empty()) return take(value);
  if (value.front() == '[') return find_in_list(value, path, take, depth);
  return value.front() == '{' && find_in_object(value, path, take, depth);
}

// Consumes a name in the quotes that `text` starts with. A backslash escapes that quote or a backslash.
bool take_quoted_name(std::string_view& text, std::string& name) {
  std::size_t at = 1;
  for (; at < text.size() && text[at] != text[0]; ++at) {
    if (text[at] == '\\' && at + 1 < text.size() && (text[at + 1] == text[0] || text[at + 1] == '\\')) ++at;
    name += text[at];
  }
  if (at == text.size()) return false;
  text.remove_prefix(at + 1);
  return true;
}

// Consumes a name that ends before any unquoted character of `stops`.
bool take_name(std::string_view& text, std::string_view stops, std::vector<JsonStep>& steps) {
  const std::size_t size = text.size();
  std::string name;
  while (!text.empty() && !stops.contains(text.front())) {
    if (text.front() != '"') {
      name += text.front();
      text.remove_prefix(1);
    } else if (!take_quoted_name(text, name)) {
      return false;
    }
  }
  steps.emplace_back(std::move(name));
  return text.size() < size;
}

// Consumes [0] or ["name"]. [] and [*] add no step, because all elements are searched by default.
bool take_subscript(std::string_view& text, std::vector<JsonStep>& steps) {
  text.remove_prefix(1);
  if (text.starts_with('"') || text.starts_with('\'')) {
    std::string name;
    if (!take_quoted_name(text, name) || !text.starts_with(']')) return false;
    steps.emplace_back(std::move(name));
  }
  const std::size_t end = text.find(']');
  if (end == std::string_view::npos) return false;
  const std::string_view inside = text.substr(0, end);
  text.remove_prefix(end + 1);
  const auto index = parse_integer(inside);
  if (index) steps.emplace_back(*index);
  return index || inside.empty() || inside == "*";
}

std::optional<std::vector<JsonStep>> steps_of(std::string_view text) {
  std::vector<JsonStep> steps;
  if (text.starts_with("$.") || text.starts_with("$[")) text.remove_prefix(1);
  if (!text.starts_with('.') && !text.starts_with('[') && !take_name(text, ".[?", steps)) return std::nullopt;
  while (!text.empty()) {
    if (text.starts_with("?.")) text.remove_prefix(1);  // optional chaining is the default
    const bool dot = text.starts_with('.');
    if (dot) text.remove_prefix(1);
    const bool valid =
        text.starts_with('[') ? take_subscript(text, steps) : dot && take_name(text, ".[?", steps);
    if (!valid) return std::nullopt;
  }
  return steps;
}

std::optional<std::vector<JsonStep>> literal_steps_of(std::string_view text) {
  std::vector<JsonStep> steps;
  while (take_name(text, ".", steps)) {
    if (text.empty()) return steps;
    text.remove_prefix(1);
  }
  return std::nullopt;
}

}  // namespace

std::optional<JsonPath> json_path(std::string_view text) {
  auto steps = steps_of(text);
  auto literal = literal_steps_of(text);
  if (!steps && !literal) return std::nullopt;
  if (!steps) return JsonPath{.steps = std::move(*literal)};
  if (!literal || literal == steps) return JsonPath{.steps = std::move(*steps)};
  return JsonPath{.steps = std::move(*steps), .literal_steps = std::move(*literal)};
}

bool any_value_at(std::string_view json, const JsonPath& path, const TakeValue& take) {
  json.remove_prefix(std::min(json.find_first_not_of(" \t\n\r"), json.size()));
  return find_in(json, path.steps, take, 0) ||
         (!path.literal_steps.empty() && find_in(json, path.literal_steps, take, 0));
}

std::optional<std::string_view> value_at(std::string_view json, const JsonPath& path) {
  std::optional<std::string_view> found;
  any_value_at(json, path, [&found](std::string_view value) {
    if (value != "null") found = value;
    return found.has_value();
  });
  return found;
}

}  // namespace esc::json
