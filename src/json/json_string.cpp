#include "esc/json/json_string.h"

#include <charconv>
#include <cstdint>
#include <optional>

#include "esc/base/saved_text.h"

namespace esc::json {

namespace {

constexpr std::size_t kUnitEscapeBytes = 6;

// Returns the code unit of the Unicode escape sequence at the start of `text`.
std::optional<char32_t> escaped_unit(std::string_view text) {
  if (text.size() < kUnitEscapeBytes || !text.starts_with("\\u")) return std::nullopt;
  std::uint16_t unit = 0;
  const char* const end = text.data() + kUnitEscapeBytes;
  if (std::from_chars(text.data() + 2, end, unit, 16).ptr != end) return std::nullopt;
  return unit;
}

char escaped_character(char letter) {
  switch (letter) {
    case 'b': return '\b';
    case 'f': return '\f';
    case 'n': return '\n';
    case 'r': return '\r';
    case 't': return '\t';
    default: return letter;
  }
}

}  // namespace

bool append_utf16(std::string& out, char32_t unit, char32_t next) {
  const bool pair = (unit & 0xfc00) == 0xd800 && (next & 0xfc00) == 0xdc00;
  char32_t code = (unit & 0xf800) == 0xd800 ? 0xfffd : unit;
  if (pair) code = 0x10000 + ((unit & 0x3ff) << 10) + (next & 0x3ff);
  append_code_point(out, code);
  return pair;
}

std::string unescaped(std::string_view text) {
  std::string out;
  out.reserve(text.size());
  for (std::size_t at = text.find('\\'); at < text.size() - 1; at = text.find('\\')) {
    out += text.substr(0, at);
    text.remove_prefix(at);
    if (const auto unit = escaped_unit(text)) {
      text.remove_prefix(kUnitEscapeBytes);
      if (append_utf16(out, *unit, escaped_unit(text).value_or(0))) text.remove_prefix(kUnitEscapeBytes);
    } else {
      out += escaped_character(text[1]);
      text.remove_prefix(2);
    }
  }
  out += text;
  return out;
}

}  // namespace esc::json
