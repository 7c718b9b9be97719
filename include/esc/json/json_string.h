// Resolves the escape sequences of JSON strings in unvalidated text.
#pragma once

#include <string>
#include <string_view>

namespace esc::json {

// Replaces each escape sequence with its character. An unpaired surrogate becomes U+FFFD. A backslash that
// starts no valid sequence is dropped.
[[nodiscard]] std::string unescaped(std::string_view text);

// Appends the UTF-16 code unit `unit` as UTF-8. Returns true if it formed a surrogate pair with `next`.
bool append_utf16(std::string& out, char32_t unit, char32_t next);

}  // namespace esc::json
