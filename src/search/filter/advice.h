// Recognizes the syntax of other query languages, and says what to write instead. Each function returns an
// empty string if it has no advice.
//
// An error rejects the expression. A hint is about valid syntax, and SearchReport decides whether it applies.
#pragma once

#include <string>
#include <string_view>

namespace esc::search {

// `rest` is the expression from the start of a term on.
[[nodiscard]] std::string term_error(std::string_view rest);
// `rest` is the expression from the end of a comparison on.
[[nodiscard]] std::string continuation_error(std::string_view rest);
// These functions take an unquoted word.
[[nodiscard]] std::string field_error(std::string_view word);
[[nodiscard]] std::string text_error(std::string_view word);
[[nodiscard]] std::string value_error(std::string_view word);
[[nodiscard]] std::string bound_error(std::string_view word);  // for a value after <, <=, > or >=
[[nodiscard]] std::string text_hint(std::string_view word);
[[nodiscard]] std::string value_hint(std::string_view word);
[[nodiscard]] std::string missing_field_hint(std::string_view word);
// This function always returns a message.
[[nodiscard]] std::string function_error(std::string_view name);

}  // namespace esc::search
