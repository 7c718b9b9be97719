// Parses and evaluates a filter expression on records, such as `status = PAID and total > 100`.
// docs/reference/search.md describes the syntax.
#pragma once

#include <cstddef>
#include <expected>
#include <memory>
#include <string>
#include <string_view>

#include "esc/base/units.h"
#include "esc/search/decode.h"

namespace esc::search {

struct Expression;

class Condition {
 public:
  static constexpr std::size_t kLettersMax = 4096;  // the maximum length of an expression
  static constexpr int kDepthMax = 32;              // the maximum nesting of parentheses

  // Returns the parsed expression, or a message with the syntax error and its position. Relative times such
  // as 2h count back from `now`.
  [[nodiscard]] static std::expected<Condition, std::string> parse(std::string_view text, WallMs now);

  // Returns true if the record matches the expression.
  [[nodiscard]] bool holds(DecodedRecord& record) const;

 private:
  friend class SearchReport;

  std::shared_ptr<const Expression> expression_;
};

}  // namespace esc::search
