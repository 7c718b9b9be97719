// Parses and evaluates a filter expression on records, such as `status = PAID and total > 100`.
// docs/reference/http-api.md describes the syntax.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "esc/async_client/record_view.h"
#include "esc/base/units.h"
#include "esc/json/json_path.h"

namespace esc::search {

class Condition {
 public:
  static constexpr std::size_t kLettersMax = 4096;  // the maximum length of an expression
  static constexpr int kDepthMax = 32;              // the maximum nesting of parentheses

  // Returns the parsed expression, or a message with the syntax error and its position. Relative times such
  // as 2h count back from `now`.
  [[nodiscard]] static std::expected<Condition, std::string> parse(std::string_view text, WallMs now);

  // Returns true if the record matches the expression.
  [[nodiscard]] bool holds(const async_client::RecordView& event) const {
    return holds(parts_.size() - 1, event);
  }

 private:
  friend class ConditionReader;

  // The type of a node in the expression tree: AND, OR, NOT, a substring search or a comparison.
  enum class Kind : std::uint8_t { both, either, opposite, has_text, compares };
  // The property of a record that a comparison reads.
  enum class About : std::uint8_t { value, key, header, partition, offset, time, size, transaction };
  enum class Sign : std::uint8_t { equal, less, at_most, more, at_least, contains };

  // The right-hand side of a comparison.
  struct Literal {
    std::string text{};
    bool is_null = false;
    bool is_number = false;  // compare numerically, even if the record has the number as a string
    std::int64_t whole = 0;
    double number = 0;
    bool is_whole = false;
  };
  // A node of the expression tree. `kind` determines which of the other fields apply.
  struct Part {
    Kind kind = Kind::has_text;
    std::size_t left = 0;  // the operands, as indexes of earlier entries in parts_
    std::size_t right = 0;
    About about = About::value;
    Sign sign = Sign::equal;
    json::JsonPath path{};  // within the value or the key
    std::string header{};   // the header's name
    Literal literal{};
  };

  [[nodiscard]] static Literal literal_of(std::string_view word, bool quoted);
  [[nodiscard]] bool holds(std::size_t part, const async_client::RecordView& event) const;
  [[nodiscard]] static bool compare(const Part& part, const async_client::RecordView& event);
  [[nodiscard]] static bool compare_value(const Part& part, std::string_view value);
  [[nodiscard]] static bool compare_json(const Part& part, const async_client::RecordView::Bytes& json);

  std::vector<Part> parts_;  // the nodes of the expression tree; the last one is the root
};

}  // namespace esc::search
