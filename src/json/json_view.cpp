#include "esc/json/json_view.h"

#include <fmt/format.h>

#include <algorithm>

#include "esc/base/quantity.h"
#include "esc/json/json.h"
#include "esc/json/json_cursor.h"

namespace esc::json {

namespace {

constexpr std::string_view kByteOrderMark = "\xef\xbb\xbf";

// Finds input that the JSON library silently ignores: a leading byte order mark, and text after a zero byte.
JsonFault passed_over_in(std::string_view text) {
  if (text.starts_with(kByteOrderMark)) return {.at = 0, .why = "it begins with a byte order mark"};
  return {.at = std::min(text.find('\0'), text.size()), .why = "it contains a zero byte"};
}

}  // namespace

JsonFault fault_in(std::string_view text) {
  JsonCursor cursor(text, kJsonDepthMax);
  (void)cursor.take_value();
  const std::size_t end = cursor.too_deep_at();
  JsonFault fault{.at = end, .why = fmt::format("it is nested deeper than {} levels", kJsonDepthMax)};
  if (end == text.size()) fault = passed_over_in(text);
  const auto pass_over = [](int, Json::parse_event_t, Json&) { return false; };
  try {
    [[maybe_unused]] const auto nothing = Json::parse(text.data(), text.data() + end, pass_over);
  } catch (const Json::parse_error& error) {
    const std::size_t at = error.byte == 0 ? 0 : error.byte - 1;
    if (end < text.size() && at >= end) return fault;
    // Extract the reason from "... while parsing value - invalid literal; last read: 'nul'; expected ...".
    // The quoted input is dropped, because it may be long.
    const std::string_view told = error.what();
    const std::size_t dash = told.find(" - ");
    const std::string_view why = dash == std::string_view::npos ? told : told.substr(dash + 3);
    fault = {.at = std::min(at, end), .why = std::string(why.substr(0, why.find("; last read")))};
  } catch (const Json::out_of_range& error) {
    // The message "... number overflow parsing '1e999'" has no position, so search for the number.
    const std::string_view told = error.what();
    const std::size_t number = std::min(told.find('\'') + 1, told.size());
    const std::string_view digits = told.substr(number, told.rfind('\'') - number);
    fault = {.at = std::min(text.find(digits), end), .why = "a number is too large"};
  }
  return fault;
}

std::optional<JsonView> JsonView::next(JsonCursor& cursor, std::string_view whole) {
  const std::string_view value = cursor.take_value();
  const bool is_json = !value.empty() && !value.starts_with(kByteOrderMark) && !value.contains('\0') &&
                       Json::accept(value.begin(), value.end());
  if (!is_json) return std::nullopt;
  return JsonView(value, whole.data());
}

std::optional<JsonView> JsonView::parse(std::string_view text) {
  JsonCursor cursor(text, kJsonDepthMax);
  const auto value = next(cursor, text);
  return cursor.ended() ? value : std::nullopt;
}

std::vector<JsonView> JsonView::parse_many(std::string_view text, bool& all_is_json) {
  std::vector<JsonView> values;
  JsonCursor cursor(text, kJsonDepthMax);
  all_is_json = true;
  while (all_is_json && !cursor.ended()) {
    const auto value = next(cursor, text);
    if (value) values.push_back(*value);
    all_is_json = value.has_value();
  }
  return values;
}

std::vector<std::pair<std::string, JsonView>> JsonView::members() const {
  std::vector<std::pair<std::string, JsonView>> all;
  if (!is_object()) return all;
  JsonCursor cursor = JsonCursor::within(text_);
  while (const auto member = cursor.take_member())
    all.emplace_back(plain_value(member->name), JsonView(member->value, whole_));
  return all;
}

std::vector<JsonView> JsonView::names() const {
  std::vector<JsonView> all;
  if (!is_object()) return all;
  JsonCursor cursor = JsonCursor::within(text_);
  while (const auto member = cursor.take_member()) all.push_back(JsonView(member->name, whole_));
  return all;
}

std::optional<JsonView> JsonView::member(std::string_view name) const {
  std::optional<JsonView> found;
  for (const auto& [key, value] : members()) {
    if (key == name) found = value;
  }
  if (found && found->text_ == "null") return std::nullopt;
  return found;
}

std::vector<JsonView> JsonView::items() const {
  std::vector<JsonView> all;
  if (!is_array()) return all;
  JsonCursor cursor = JsonCursor::within(text_);
  while (const auto item = cursor.take_item()) all.push_back(JsonView(*item, whole_));
  return all;
}

std::optional<std::string> JsonView::string() const {
  if (text_.front() != '"') return std::nullopt;
  return plain_value(text_);
}

std::optional<std::int64_t> JsonView::integer() const {
  return parse_integer(text_);
}

std::optional<std::int64_t> JsonView::integer(std::string_view name) const {
  const auto found = member(name);
  return found ? found->integer() : std::nullopt;
}

std::optional<std::string> JsonView::string(std::string_view name) const {
  const auto found = member(name);
  return found ? found->string() : std::nullopt;
}

}  // namespace esc::json
