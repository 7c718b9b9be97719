// Goes through a text that may be JSON, value by value, by its brackets and quotation marks alone: others
// judge what is within a value. Pure.
#pragma once

#include <climits>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace esc::json {

// As they are written.
struct JsonMember {
  std::string_view name;  // with its quotes
  std::string_view value;
};

class JsonCursor {
 public:
  // What is nested deeper than `depth_max` is no value.
  explicit JsonCursor(std::string_view text, int depth_max = INT_MAX)
      : text_(text), depth_max_(depth_max), too_deep_at_(text.size()) {}
  // For the members of an object, or the items of a list.
  [[nodiscard]] static JsonCursor within(std::string_view nested) { return JsonCursor(nested.substr(1)); }

  // Nothing is left but blanks.
  [[nodiscard]] bool ended();
  // A whole value as it is written; empty: there is none.
  [[nodiscard]] std::string_view take_value();
  // The next one behind a comma. Nothing: that was all, or here it is no JSON.
  [[nodiscard]] std::optional<JsonMember> take_member();
  [[nodiscard]] std::optional<std::string_view> take_item();

  // The bracket that opened one level too many; the end of the text while none has.
  [[nodiscard]] std::size_t too_deep_at() const { return too_deep_at_; }

 private:
  bool take(char wanted);
  bool take_comma();  // but before the first one
  bool pass_string();
  bool pass_nested();
  bool pass_word();
  [[nodiscard]] bool is_escaped(std::size_t at) const;

  std::string_view text_;
  std::size_t at_ = 0;
  int depth_max_;
  std::size_t too_deep_at_;
  bool first_ = true;
};

// Text without its quotes, and anything else as it is written.
[[nodiscard]] std::string plain_value(std::string_view value);

}  // namespace esc::json
