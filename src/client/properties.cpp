#include "properties.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <utility>

#include "esc/base/saved_text.h"

namespace esc::client {

namespace {

constexpr std::string_view kBlanks = " \t\f";
constexpr std::array<std::string_view, 7> kPlainKeys = {"sasl.username",
                                                        "sasl.password",
                                                        "ssl.ca.location",
                                                        "ssl.certificate.location",
                                                        "ssl.key.location",
                                                        "https.ca.location",
                                                        "sasl.oauthbearer.client.secret"};

std::string_view without_blanks_before(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(kBlanks), text.size()));
}

// Consumes one line, and returns it without leading white space or line terminator.
std::string_view take_line(std::string_view& text) {
  const std::size_t end = std::min(text.find_first_of("\r\n"), text.size());
  const std::string_view line = text.substr(0, end);
  text.remove_prefix(end);
  if (text.starts_with("\r\n")) text.remove_prefix(1);
  if (!text.empty()) text.remove_prefix(1);
  return without_blanks_before(line);
}

bool goes_on(std::string_view line) {
  const std::size_t last = line.find_last_not_of('\\');
  const std::size_t backslashes = last == std::string_view::npos ? line.size() : line.size() - last - 1;
  return backslashes % 2 == 1;
}

// Consumes the four hexadecimal digits after \u. Returns -1 and consumes nothing if they are invalid.
std::int32_t take_unit(std::string_view& text) {
  std::uint32_t unit = 0;
  if (text.size() < 4) return -1;
  const auto [end, error] = std::from_chars(text.data(), text.data() + 4, unit, 16);
  if (error != std::errc{} || end != text.data() + 4) return -1;
  text.remove_prefix(4);
  return static_cast<std::int32_t>(unit);
}

// Consumes the escape sequence after a backslash, and appends its character to `out`.
void take_escape(std::string& out, std::string_view& text) {
  if (text.empty()) return;
  const char c = text.front();
  text.remove_prefix(1);
  constexpr std::string_view kNames = "tnrf";
  constexpr std::string_view kMeant = "\t\n\r\f";
  if (const std::size_t at = kNames.find(c); at != std::string_view::npos) {
    out.push_back(kMeant[at]);
    return;
  }
  const std::int32_t unit = c == 'u' ? take_unit(text) : -1;
  if (unit < 0) {
    out.push_back(c);
    return;
  }
  auto character = static_cast<std::uint32_t>(unit);
  // Java writes a character above U+FFFF as a surrogate pair.
  if (character >= 0xd800 && character < 0xdc00 && text.starts_with("\\u")) {
    std::string_view rest = text.substr(2);
    const std::int32_t low = take_unit(rest);
    if (low >= 0xdc00 && low < 0xe000) {
      character = 0x10000 + ((character - 0xd800) << 10) + (static_cast<std::uint32_t>(low) - 0xdc00);
      text = rest;
    }
  }
  append_code_point(out, character);
}

// Consumes and unescapes text up to, but not including, a character in `ends`.
std::string take_unescaped(std::string_view& text, std::string_view ends) {
  std::string out;
  while (!text.empty() && ends.find(text.front()) == std::string_view::npos) {
    const char c = text.front();
    text.remove_prefix(1);
    if (c == '\\') {
      take_escape(out, text);
    } else {
      out.push_back(c);
    }
  }
  return out;
}

// Consumes the key and the separator, and leaves the value in `line`.
std::string take_key(std::string_view& line) {
  std::string key = take_unescaped(line, "=: \t\f");
  line = without_blanks_before(line);
  if (line.starts_with('=') || line.starts_with(':')) line.remove_prefix(1);
  line = without_blanks_before(line);
  return key;
}

}  // namespace

Properties parse_properties(std::string_view text) {
  Properties properties;
  while (!text.empty()) {
    std::string line(take_line(text));
    if (line.empty() || line.front() == '#' || line.front() == '!') continue;
    std::string_view rest = line;
    if (std::string key = take_key(rest); std::ranges::find(kPlainKeys, key) != kPlainKeys.end()) {
      properties.insert_or_assign(std::move(key), std::string(strip_blanks(rest)));
      continue;
    }
    while (goes_on(line)) {
      line.pop_back();
      if (text.empty()) break;
      line += take_line(text);
    }
    rest = line;
    std::string key = take_key(rest);
    properties.insert_or_assign(std::move(key), std::string(strip_blanks(take_unescaped(rest, ""))));
  }
  return properties;
}

}  // namespace esc::client
