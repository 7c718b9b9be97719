// A scanner that splits JSON text into values by matching brackets and quotes. It does not validate the
// content of the values.
#pragma once

#include <climits>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace esc::json {

// The source text of an object member.
struct JsonMember {
  std::string_view name;  // with its quotes
  std::string_view value;
};

class JsonCursor {
 public:
  // A value that is nested deeper than `depth_max` is treated as malformed.
  explicit JsonCursor(std::string_view text, int depth_max = INT_MAX)
      : text_(text), depth_max_(depth_max), too_deep_at_(text.size()) {}
  // Returns a cursor over the members of an object or the items of an array.
  [[nodiscard]] static JsonCursor within(std::string_view nested) { return JsonCursor(nested.substr(1)); }

  // Returns true if only whitespace remains.
  [[nodiscard]] bool ended();
  // Consumes the next value and returns its source text, or an empty view if there is no complete value.
  [[nodiscard]] std::string_view take_value();
  // These functions consume the next member or item. They return nullopt at the end or at malformed text. If
  // the text ends within a string, an object or an array, they return the part that is there.
  [[nodiscard]] std::optional<JsonMember> take_member();
  [[nodiscard]] std::optional<std::string_view> take_item();

  // Returns the offset of the bracket that exceeded `depth_max`, or the text's length if none has.
  [[nodiscard]] std::size_t too_deep_at() const { return too_deep_at_; }

 private:
  std::string_view take_element();
  bool take(char wanted);
  bool take_comma();  // consumes the comma before an element; the first element needs none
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

// Returns the content of a JSON string without its quotes. Any other value is returned unchanged.
[[nodiscard]] std::string plain_value(std::string_view value);

// Returns the number of members of an object, or of items of an array.
[[nodiscard]] std::int64_t count_elements(std::string_view nested);

// Returns true if the first character after any whitespace opens an object, an array or a string.
[[nodiscard]] bool starts_like_json(std::string_view text);

}  // namespace esc::json
