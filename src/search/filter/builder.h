// Builds the syntax tree of a filter expression. It interprets field names and values, and reports invalid
// ones to the scanner. Each function that adds a node or a field returns its index.
#pragma once

#include <cstddef>
#include <span>
#include <string>

#include "esc/base/units.h"
#include "expression.h"
#include "scanner.h"

namespace esc::search {

class FilterBuilder {
 public:
  FilterBuilder(FilterScanner& scanner, WallMs now) : scanner_(scanner), now_(now) {}

  std::size_t add_field(const FilterWord& word);
  [[nodiscard]] FilterField& field(std::size_t index) { return expression_.fields[index]; }
  [[nodiscard]] bool has_fields() const { return !expression_.fields.empty(); }

  std::size_t add(FilterNode node);
  std::size_t both(std::size_t left, std::size_t right) {
    return add({.op = Operator::both, .left = left, .right = right});
  }
  std::size_t either(std::size_t left, std::size_t right) {
    return add({.op = Operator::either, .left = left, .right = right});
  }
  std::size_t opposite(std::size_t node) { return add({.op = Operator::opposite, .left = node}); }
  std::size_t text(std::string text) { return add({.op = Operator::has_text, .text = std::move(text)}); }
  // `beside_comparison` is true if the expression also has a comparison.
  std::size_t text_term(const FilterWord& word, bool beside_comparison);
  std::size_t exists(std::size_t field) { return add({.op = Operator::exists, .field = field}); }

  std::size_t compare(std::size_t field, Operator op, const FilterWord& value);
  std::size_t one_of(std::size_t field, std::span<const FilterWord> values);
  std::size_t regex(std::size_t field, const std::string& pattern, std::size_t at);
  // `wildcards` holds the wildcard for any number of characters, followed by the one for a single character.
  std::size_t wildcard(std::size_t field, const FilterWord& value, std::string_view wildcards,
                       bool ignore_case = false);

  // Converts a time or a size with a unit to a plain number, if the field has such a unit.
  [[nodiscard]] std::optional<std::int64_t> quantity(std::size_t field, std::string_view text) const;
  void note(Ambiguity ambiguity);
  [[nodiscard]] Expression finish(std::size_t root);

 private:
  FilterLiteral literal(std::size_t field, Operator op, const FilterWord& value);
  void hint(std::string text);
  // Notes the ambiguities of a value of the comparison `node`.
  void note_value(std::size_t node, const FilterWord& value);

  FilterScanner& scanner_;
  WallMs now_;
  Expression expression_;
  int regex_count_ = 0;
  int regex_size_ = 0;
};

}  // namespace esc::search
