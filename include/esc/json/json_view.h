// A read-only view of a value in validated JSON text. Values are decoded only on request, so user data keeps
// its exact digits, whitespace and member order.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace esc::json {

inline constexpr int kJsonDepthMax = 64;

// A syntax error and its byte offset.
struct JsonFault {
  std::size_t at = 0;
  std::string why;
};
// Finds the error in a text that JsonView::parse() has rejected, by parsing it again.
[[nodiscard]] JsonFault fault_in(std::string_view text);

class JsonCursor;

class JsonView {
 public:
  // Returns nullopt if the text is invalid or nested deeper than kJsonDepthMax. The text must outlive the
  // view.
  [[nodiscard]] static std::optional<JsonView> parse(std::string_view text);
  // Parses a sequence of values. At the first invalid one, it stops and sets `all_is_json` to false.
  [[nodiscard]] static std::vector<JsonView> parse_many(std::string_view text, bool& all_is_json);

  // Returns the value's source text without surrounding whitespace.
  [[nodiscard]] std::string_view text() const { return text_; }
  // Returns the part of the parsed text that precedes this value.
  [[nodiscard]] std::string_view before() const {
    return {whole_, static_cast<std::size_t>(text_.data() - whole_)};
  }
  // Returns a view that treats this value as the whole text, so that before() returns an empty string.
  [[nodiscard]] JsonView alone() const { return {text_, text_.data()}; }
  [[nodiscard]] bool is_object() const { return text_.front() == '{'; }
  [[nodiscard]] bool is_array() const { return text_.front() == '['; }

  // Returns an object's member, or nullopt if it is missing or null. If a name is repeated, the last one
  // wins.
  [[nodiscard]] std::optional<JsonView> member(std::string_view name) const;
  // Returns an object's members in source order, or an empty vector for other types.
  [[nodiscard]] std::vector<std::pair<std::string, JsonView>> members() const;
  // Returns the members' names as views of JSON strings.
  [[nodiscard]] std::vector<JsonView> names() const;
  // Returns an array's items, or an empty vector for other types.
  [[nodiscard]] std::vector<JsonView> items() const;
  // These functions decode the value, or return nullopt if it has another type.
  [[nodiscard]] std::optional<std::string> string() const;
  [[nodiscard]] std::optional<std::int64_t> integer() const;  // accepts 7, but not 7.0

  // These overloads decode the member `name` of an object.
  [[nodiscard]] std::optional<std::int64_t> integer(std::string_view name) const;
  [[nodiscard]] std::optional<std::string> string(std::string_view name) const;

 private:
  JsonView(std::string_view text, const char* whole) : text_(text), whole_(whole) {}
  // Consumes the cursor's next value. Returns nullopt if it is invalid.
  [[nodiscard]] static std::optional<JsonView> next(JsonCursor& cursor, std::string_view whole);

  std::string_view text_;  // one complete, valid value; never empty
  const char* whole_;      // the start of the parsed text
};

}  // namespace esc::json
