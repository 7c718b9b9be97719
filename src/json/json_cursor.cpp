#include "esc/json/json_cursor.h"

#include <utility>

#include "esc/json/json_string.h"

namespace esc::json {

namespace {

bool is_blank(char c) {
  return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

bool opens(char c) {
  return c == '{' || c == '[';
}

bool closes(char c) {
  return c == '}' || c == ']';
}

}  // namespace

bool JsonCursor::ended() {
  while (at_ < text_.size() && is_blank(text_[at_])) ++at_;
  return at_ == text_.size();
}

std::string_view JsonCursor::take_value() {
  if (ended()) return {};
  const std::size_t begin = at_;
  const char first = text_[at_];
  const bool whole = first == '"' ? pass_string() : opens(first) ? pass_nested() : pass_word();
  return whole ? text_.substr(begin, at_ - begin) : std::string_view();
}

std::optional<JsonMember> JsonCursor::take_member() {
  if (!take_comma() || ended() || text_[at_] != '"') return std::nullopt;
  const std::string_view name = take_value();
  if (name.empty() || !take(':')) return std::nullopt;
  const std::string_view value = take_element();
  return value.empty() ? std::nullopt : std::optional(JsonMember{name, value});
}

std::optional<std::string_view> JsonCursor::take_item() {
  const std::string_view item = take_comma() ? take_element() : std::string_view();
  return item.empty() ? std::nullopt : std::optional(item);
}

std::string_view JsonCursor::take_element() {
  if (ended()) return {};
  const std::size_t begin = at_;
  const std::string_view value = take_value();
  return at_ == text_.size() ? text_.substr(begin) : value;
}

bool JsonCursor::take(char wanted) {
  const bool there = !ended() && text_[at_] == wanted;
  if (there) ++at_;
  return there;
}

bool JsonCursor::take_comma() {
  return std::exchange(first_, false) || take(',');
}

bool JsonCursor::pass_string() {
  std::size_t end = text_.find('"', at_ + 1);
  while (end != std::string_view::npos && is_escaped(end)) end = text_.find('"', end + 1);
  at_ = end == std::string_view::npos ? text_.size() : end + 1;
  return end != std::string_view::npos;
}

// The string's opening quote precedes `at`, so the loop cannot run past the start of the text.
bool JsonCursor::is_escaped(std::size_t at) const {
  std::size_t backslashes = 0;
  while (text_[at - 1 - backslashes] == '\\') ++backslashes;
  return backslashes % 2 == 1;
}

bool JsonCursor::pass_nested() {
  int depth = 0;
  do {
    while (at_ < text_.size() && text_[at_] != '"' && !opens(text_[at_]) && !closes(text_[at_])) ++at_;
    if (at_ == text_.size()) return false;
    if (text_[at_] == '"') {
      if (!pass_string()) return false;
      continue;
    }
    depth += opens(text_[at_]) ? 1 : -1;
    if (depth > depth_max_) {
      too_deep_at_ = at_;
      return false;
    }
    ++at_;
  } while (depth > 0);
  return true;
}

bool JsonCursor::pass_word() {
  const std::size_t begin = at_;
  while (at_ < text_.size() && !is_blank(text_[at_]) && !closes(text_[at_]) && text_[at_] != ',') ++at_;
  return at_ > begin;
}

std::string plain_value(std::string_view value) {
  if (value.size() < 2 || value.front() != '"') return std::string(value);
  return unescaped(value.substr(1, value.size() - (value.back() == '"' ? 2 : 1)));
}

std::int64_t count_elements(std::string_view nested) {
  JsonCursor cursor = JsonCursor::within(nested);
  std::int64_t count = 0;
  while (nested.front() == '{' ? cursor.take_member().has_value() : cursor.take_item().has_value()) ++count;
  return count;
}

bool starts_like_json(std::string_view text) {
  for (const char c : text) {
    if (!is_blank(c)) return opens(c) || c == '"';
  }
  return false;
}

}  // namespace esc::json
