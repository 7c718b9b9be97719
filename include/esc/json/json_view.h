// JSON that is read: views into a text that was found to be valid. Values of users keep every digit, blank
// and the order of their members, as nothing is taken apart that nobody asks for.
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

// Why a text is no JSON that is read here, and how many bytes of it were.
struct JsonFault {
  std::size_t at = 0;
  std::string why;
};
// Of a text that JsonView has refused: it is read once more.
[[nodiscard]] JsonFault fault_in(std::string_view text);

class JsonCursor;

class JsonView {
 public:
  // Nothing: it is no JSON, or nested deeper than kJsonDepthMax. The text outlives the view.
  [[nodiscard]] static std::optional<JsonView> parse(std::string_view text);
  // One value after the other, as they come in one body, up to what is no JSON.
  [[nodiscard]] static std::vector<JsonView> parse_many(std::string_view text, bool& all_is_json);

  // As it was written, without the blanks around it.
  [[nodiscard]] std::string_view text() const { return text_; }
  // What stands before it in the text that was parsed.
  [[nodiscard]] std::string_view before() const {
    return {whole_, static_cast<std::size_t>(text_.data() - whole_)};
  }
  // As if nothing stood before it.
  [[nodiscard]] JsonView alone() const { return {text_, text_.data()}; }
  [[nodiscard]] bool is_object() const { return text_.front() == '{'; }
  [[nodiscard]] bool is_array() const { return text_.front() == '['; }

  // Of an object; nothing when there is none of that name, or it is null. The last one of a name counts.
  [[nodiscard]] std::optional<JsonView> member(std::string_view name) const;
  // Of an object, in their order; none of anything else.
  [[nodiscard]] std::vector<std::pair<std::string, JsonView>> members() const;
  // The names of the members, with their quotes.
  [[nodiscard]] std::vector<JsonView> names() const;
  // Of an array; none of anything else.
  [[nodiscard]] std::vector<JsonView> items() const;
  // Nothing when it is of another kind.
  [[nodiscard]] std::optional<std::string> string() const;
  [[nodiscard]] std::optional<std::int64_t> integer() const;  // 7, not 7.0

  // Of a member.
  [[nodiscard]] std::optional<std::int64_t> integer(std::string_view name) const;
  [[nodiscard]] std::optional<std::string> string(std::string_view name) const;

 private:
  JsonView(std::string_view text, const char* whole) : text_(text), whole_(whole) {}
  // Nothing: here it is no JSON.
  [[nodiscard]] static std::optional<JsonView> next(JsonCursor& cursor, std::string_view whole);

  std::string_view text_;  // a whole value, valid, not empty
  const char* whole_;      // the text that it stands in
};

}  // namespace esc::json
