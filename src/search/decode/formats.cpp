#include "formats.h"

#include <fmt/format.h>

#include <boost/locale/utf.hpp>
#include <cmath>
#include <cstring>

#include "esc/base/moment.h"
#include "esc/base/text.h"

namespace esc::search {

namespace {

// Returns true if the 16 bytes at `bytes` are all printable ASCII.
bool is_ascii_block(const char* bytes) {
  using Block = signed char __attribute__((vector_size(16)));
  Block block;
  std::memcpy(&block, bytes, sizeof block);
  const auto others = (block < 0x20) | (block == 0x7f);
  std::uint64_t halves[2];
  std::memcpy(halves, &others, sizeof halves);
  return (halves[0] | halves[1]) == 0;
}

// Returns the length of the character at `at`, or 0 if it is invalid (RFC 3629) or not printable.
std::size_t printable_length(std::string_view bytes, std::size_t at) {
  const unsigned lead = static_cast<unsigned char>(bytes[at]);
  if (lead < 0x7f) return lead >= 0x20 || lead == '\t' || lead == '\n' || lead == '\r' ? 1 : 0;
  namespace utf = boost::locale::utf;
  const char* next = bytes.data() + at;
  const utf::code_point code = utf::utf_traits<char>::decode(next, bytes.data() + bytes.size());
  return code >= 0xa0 && utf::is_valid_codepoint(code) ? static_cast<std::size_t>(next - bytes.data()) - at
                                                       : 0;
}

}  // namespace

std::string_view FormatReader::take(std::uint64_t size) {
  if (size > rest_.size()) fail();
  const std::string_view taken = rest_.substr(0, size);
  rest_.remove_prefix(taken.size());
  return taken;
}

std::uint64_t FormatReader::take_unsigned(unsigned size) {
  std::uint64_t number = 0;
  for (const char byte : take(size)) number = number << 8 | static_cast<unsigned char>(byte);
  return number;
}

std::int64_t FormatReader::take_signed(unsigned size) {
  const unsigned unused_bits = (64 - 8 * size) % 64;
  return static_cast<std::int64_t>(take_unsigned(size) << unused_bits) >> unused_bits;
}

std::uint64_t FormatReader::take_varint() {
  std::uint64_t number = 0;
  for (unsigned shift = 0; shift < 64; shift += 7) {
    const std::uint64_t byte = take_unsigned(1);
    number |= (byte & 0x7f) << shift;
    if (byte < 0x80) return number;
  }
  fail();
  return 0;
}

std::size_t printable_prefix(std::string_view bytes) {
  std::size_t at = 0;
  while (at < bytes.size()) {
    while (bytes.size() - at >= 16 && is_ascii_block(bytes.data() + at)) at += 16;
    while (at < bytes.size() && bytes[at] >= ' ' && bytes[at] <= '~') ++at;
    if (at == bytes.size()) break;
    const std::size_t length = printable_length(bytes, at);
    if (length == 0) break;
    at += length;
  }
  return at;
}

std::string collapse_whitespace(std::string_view text) {
  std::string line;
  for (const char c : text) {
    const bool blank = c == ' ' || c == '\t' || c == '\n' || c == '\r';
    if (!blank || !line.ends_with(' ')) line += blank ? ' ' : c;
  }
  return line;
}

bool is_plausible_float(double number) {
  return std::abs(number) > 1e-9 && std::abs(number) < 1e15;
}

std::string string_literal(std::string_view printable) {
  std::string json = "\"";
  for (const char c : printable) {
    const char letter = c == '\n' ? 'n' : c == '\r' ? 'r' : c == '\t' ? 't' : c;
    if (letter != c || c == '"' || c == '\\') json += '\\';
    json += letter;
  }
  json += '"';
  return json;
}

std::string hex_literal(std::string_view bytes) {
  return fmt::format("\"0x{}\"", in_hex(bytes));
}

std::string float_literal(double number) {
  if (std::isfinite(number)) return fmt::to_string(number);
  return string_literal(std::isnan(number) ? "NaN" : number < 0 ? "-Infinity" : "Infinity");
}

std::string float_literal(float number) {
  return std::isfinite(number) ? fmt::to_string(number) : float_literal(static_cast<double>(number));
}

std::string time_literal(double seconds) {
  constexpr double kYear1 = -62'135'596'800;
  constexpr double kYear10000 = 253'402'300'800;
  if (!(seconds >= kYear1 && seconds < kYear10000)) return float_literal(seconds);
  return string_literal(utc_text(std::llround(seconds * 1000)));
}

bool finish_member_name(std::string& json, std::size_t begin) {
  if (json[begin] == '{' || json[begin] == '[') return false;
  if (json[begin] != '"') json.insert(begin, 1, '"').push_back('"');
  json += ": ";
  return true;
}

}  // namespace esc::search
