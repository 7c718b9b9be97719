#include "esc/base/text.h"

#include <algorithm>
#include <boost/algorithm/hex.hpp>
#include <boost/locale/utf.hpp>
#include <charconv>
#include <iterator>
#include <optional>

namespace esc {
namespace {

constexpr std::string_view kHex = "0123456789abcdef";

struct Character {
  std::size_t bytes = 1;
  std::optional<char32_t> code;  // nullopt for an invalid UTF-8 byte
};

// The first character (RFC 3629: no overlong forms, no surrogates).
Character first_character(std::string_view text) {
  namespace utf = boost::locale::utf;
  auto next = text.begin();
  const utf::code_point code = utf::utf_traits<char>::decode(next, text.end());
  if (code == utf::illegal || code == utf::incomplete) return {};
  return {static_cast<std::size_t>(next - text.begin()), code};
}

// Returns whether the character can move the cursor, end the line or change the text direction.
bool is_control(char32_t code) {
  return code < 0x20 || (code >= 0x7f && code < 0xa0) || (code >= 0x2028 && code <= 0x202e) ||
         (code >= 0x2066 && code <= 0x2069);
}

// The byte that \xHH at the beginning of `text` stands for.
std::optional<char> escaped_byte(std::string_view text) {
  if (text.size() < 4 || text[0] != '\\' || text[1] != 'x') return std::nullopt;
  unsigned char byte = 0;
  const char* const end = text.data() + 4;
  if (std::from_chars(text.data() + 2, end, byte, 16).ptr != end) return std::nullopt;
  return static_cast<char>(byte);
}

bool is_plain(TextPlace place, std::string_view text, const Character& character) {
  if (!character.code || is_control(*character.code)) return false;
  if (text[0] == '\\') return place == TextPlace::line && !escaped_byte(text);
  return text[0] != '"' || place == TextPlace::line;
}

class Writer {
 public:
  explicit Writer(EscapeRoom& room) : room_(room) {}
  Writer& put(std::string_view text) {
    used_ = static_cast<std::size_t>(std::ranges::copy(text, room_.data() + used_).out - room_.data());
    return *this;
  }
  Writer& hex(char32_t value, unsigned digits) {
    while (digits-- > 0) put(kHex.substr(value >> (4 * digits) & 15, 1));
    return *this;
  }
  [[nodiscard]] std::string_view text() const { return {room_.data(), used_}; }

 private:
  EscapeRoom& room_;
  std::size_t used_ = 0;
};

std::string_view escape(TextPlace place, std::string_view text, const Character& character,
                        EscapeRoom& room) {
  Writer out(room);
  // JSON and labels use backslash escapes themselves, so a literal backslash is doubled.
  const std::string_view backslash = place == TextPlace::line ? "\\" : "\\\\";
  if (text[0] == '"') return out.put("\\\"").text();
  if (text[0] == '\\') return out.put(backslash).put(escaped_byte(text) ? "x5c" : "").text();
  if (text[0] == '\n' && place != TextPlace::line) return out.put("\\n").text();
  // NUL stays \x00, because a command-line argument cannot contain it.
  const bool unicode = place == TextPlace::json && character.code && *character.code != 0;
  if (unicode) return out.put("\\u").hex(*character.code, 4).text();
  for (const char c : text.substr(0, character.bytes))
    out.put(backslash).put("x").hex(static_cast<unsigned char>(c), 2);
  return out.text();
}

}  // namespace

std::string_view take_escaped(TextPlace place, std::string_view& text, EscapeRoom& room) {
  std::size_t plain = 0;
  while (plain < text.size()) {
    const std::string_view rest = text.substr(plain);
    const Character character = first_character(rest);
    if (is_plain(place, rest, character)) {
      plain += character.bytes;
      continue;
    }
    if (plain > 0) break;
    text.remove_prefix(character.bytes);
    return escape(place, rest, character, room);
  }
  const std::string_view piece = text.substr(0, plain);
  text.remove_prefix(plain);
  return piece;
}

void append_escaped(std::string& out, TextPlace place, std::string_view text) {
  EscapeRoom room;
  while (!text.empty()) out += take_escaped(place, text, room);
}

std::string json_string(std::string_view text) {
  std::string out = "\"";
  append_escaped(out, TextPlace::json, text);
  out += '"';
  return out;
}

std::string shown(std::string_view name) {
  constexpr std::string_view kBlank = "\\x20";
  std::string before;
  std::string after;
  while (name.starts_with(' ')) {
    before += kBlank;
    name.remove_prefix(1);
  }
  while (name.ends_with(' ')) {
    after += kBlank;
    name.remove_suffix(1);
  }
  append_escaped(before, TextPlace::line, name);
  return before + after;
}

std::string typed(std::string_view text) {
  std::string name;
  while (!text.empty()) {
    const auto byte = escaped_byte(text);
    name += byte.value_or(text[0]);
    text.remove_prefix(byte ? 4 : 1);
  }
  return name;
}

namespace {

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const Character character = first_character(text);
    if (!character.code) return false;
    text.remove_prefix(character.bytes);
  }
  return true;
}

}  // namespace

std::string utf8(std::string_view name) {
  std::string text;
  if (is_utf8(name)) return text.assign(name);
  append_escaped(text, TextPlace::line, name);
  return text;
}

std::string unescape_client_name(std::string_view text) {
  std::string name = typed(text);
  return is_utf8(name) ? std::string(text) : name;
}

bool is_text(std::string_view text) {
  while (!text.empty()) {
    const Character character = first_character(text);
    if (!character.code || is_control(*character.code)) return false;
    text.remove_prefix(character.bytes);
  }
  return true;
}

std::string in_hex(std::string_view bytes) {
  std::string text;
  text.reserve(2 * bytes.size());
  boost::algorithm::hex_lower(bytes, std::back_inserter(text));
  return text;
}

std::string_view cut(std::string_view text, std::size_t bytes) {
  if (text.size() <= bytes) return text;
  // Back up to a character boundary. Invalid UTF-8 may be cut anywhere.
  std::size_t end = bytes;
  while (end > 0 && bytes - end < 3 && (static_cast<unsigned char>(text[end]) & 0xc0) == 0x80) --end;
  return text.substr(0, end);
}

std::optional<std::string> percent_decoded(std::string_view text) {
  std::string out;
  for (std::size_t at = 0; at < text.size(); ++at) {
    auto byte = static_cast<unsigned char>(text[at]);
    if (byte == '%') {
      const char* const digits = text.data() + at + 1;
      at += 2;
      if (at >= text.size() || std::from_chars(digits, digits + 2, byte, 16).ptr != digits + 2)
        return std::nullopt;
    }
    out.push_back(static_cast<char>(byte));
  }
  return out;
}

}  // namespace esc
