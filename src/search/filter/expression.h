// The syntax tree of a filter expression.
#pragma once

#include <re2/re2.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "esc/json/json_path.h"
#include "esc/search/decode.h"
#include "esc/search/text_pattern.h"

namespace esc::search {

// The left-hand side of a comparison.
struct FilterField {
  enum class Attribute : std::uint8_t { value, key, header, partition, offset, time, size, transaction };

  std::string source{};  // as written in the expression
  Attribute attribute = Attribute::value;
  std::optional<json::JsonPath> path{};  // within the value or the key
  std::string header{};                  // the header's name
  bool size_of = false;                  // compare the number of elements or characters
  bool may_be_text = false;              // the comparison is also a text search, such as user:42

  [[nodiscard]] bool is_payload() const { return attribute <= Attribute::header; }
  // Returns true if the record has the field, even if it is null.
  [[nodiscard]] bool occurs_in(DecodedRecord& record) const;
};

// The right-hand side of a comparison.
struct FilterLiteral {
  std::string text{};
  std::optional<double> number{};  // if set, the comparison is numeric, even with a string in the record
};
// Parses a JSON number. Returns nullopt for other text, such as "1.2.3" or "nan".
[[nodiscard]] std::optional<double> number_in(std::string_view text);

enum class Operator : std::uint8_t {
  both,
  either,
  opposite,
  has_text,
  // The remaining operators apply to a field.
  is_null,   // the field is missing, or all its values are null
  has_null,  // one of its values is null
  exists,
  equal,
  less,
  at_most,
  more,
  at_least,
  range,
  contains,
  includes,  // like `equal` for an array, and like `contains` otherwise
  starts_with,
  ends_with,
  like,  // the parser converts `like` and `ilike` to `matches`
  ilike,
  matches,
};

// `op` determines which of the other members apply.
struct FilterNode {
  Operator op = Operator::has_text;
  // The operands, as indexes of earlier nodes. A `range` has two comparisons that one value must satisfy.
  std::size_t left = 0;
  std::size_t right = 0;
  std::size_t field = 0;
  std::vector<FilterLiteral> literals{};  // alternatives, of which one must match
  TextPattern text{};
  std::unique_ptr<RE2> regex{};
};

// A valid term that has another meaning in other query languages, such as `status = PA*`. Only the records
// can show which meaning the user intended, so SearchReport decides whether the message applies.
struct Ambiguity {
  std::string message{};
  std::optional<FilterField> if_field{};     // applies only if a record has this field
  std::optional<std::size_t> unless_node{};  // does not apply if this node matches a record
};

struct Expression {
  [[nodiscard]] bool holds(std::size_t index, DecodedRecord& record) const;

  std::vector<FilterNode> nodes;
  std::size_t root = 0;
  std::vector<FilterField> fields;
  std::vector<Ambiguity> ambiguities;
  std::vector<std::string> hints;  // explanations for a search without matches
};

// Older releases of RE2 do not accept std::string_view.
[[nodiscard]] inline re2::StringPiece re2_piece(std::string_view text) {
  return {text.data(), text.size()};
}

}  // namespace esc::search
