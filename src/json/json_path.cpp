#include "esc/json/json_path.h"

#include <span>

#include "esc/json/json_cursor.h"
#include "esc/json/json_view.h"

namespace esc::json {

namespace {

using PathRest = std::span<const std::string>;
using TakeValue = std::function<bool(std::string_view)>;

bool find_in(std::string_view value, PathRest path, const TakeValue& take, int depth);

bool find_in_object(std::string_view object, PathRest path, const TakeValue& take, int depth) {
  JsonCursor cursor = JsonCursor::within(object);
  while (const auto member = cursor.take_member()) {
    const std::string_view plain = member->name.substr(1, member->name.size() - 2);
    const bool is_it =
        plain.contains('\\') ? plain_value(member->name) == path.front() : plain == path.front();
    if (is_it && find_in(member->value, path.subspan(1), take, depth + 1)) return true;
  }
  return false;
}

bool find_in_list(std::string_view list, PathRest path, const TakeValue& take, int depth) {
  JsonCursor cursor = JsonCursor::within(list);
  while (const auto item = cursor.take_item()) {
    if (find_in(*item, path, take, depth + 1)) return true;
  }
  return false;
}

bool find_in(std::string_view value, PathRest path, const TakeValue& take, int depth) {
  if (value.empty() || value == "null" || depth > kJsonDepthMax) return false;
  if (path.empty() && take(value)) return true;
  if (value.front() == '[') return find_in_list(value, path, take, depth);
  return !path.empty() && value.front() == '{' && find_in_object(value, path, take, depth);
}

}  // namespace

std::optional<JsonPath> json_path(std::string_view text) {
  JsonPath path(1);
  bool named = false;  // true once the current segment has a name
  while (!text.empty()) {
    const char c = text.front();
    text.remove_prefix(1);
    if (c == '"') {
      const std::size_t end = text.find('"');
      if (end == std::string_view::npos) return std::nullopt;
      path.back() += text.substr(0, end);
      text.remove_prefix(end + 1);
      named = true;
    } else if (c == '.') {
      if (!named) return std::nullopt;
      path.emplace_back();
      named = false;
    } else {
      path.back().push_back(c);
      named = true;
    }
  }
  if (!named) return std::nullopt;
  return path;
}

bool any_value_at(std::string_view json, const JsonPath& path, const TakeValue& take) {
  return find_in(JsonCursor(json).take_value(), path, take, 0);
}

std::optional<std::string_view> value_at(std::string_view json, const JsonPath& path) {
  std::optional<std::string_view> found;
  any_value_at(json, path, [&found](std::string_view value) {
    found = value;
    return true;
  });
  return found;
}

}  // namespace esc::json
