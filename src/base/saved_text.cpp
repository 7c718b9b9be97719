#include "esc/base/saved_text.h"

namespace esc {
namespace {

// `high` is the position of the high byte in a code unit: 0 for big endian, 1 for little endian.
std::uint32_t utf16_unit(std::string_view bytes, std::size_t at, std::size_t high) {
  return std::uint32_t{static_cast<unsigned char>(bytes[at + high])} << 8U |
         static_cast<unsigned char>(bytes[at + 1 - high]);
}

bool is_unmarked_utf16(std::string_view bytes, std::size_t high) {
  std::size_t ascii = 0;
  for (std::size_t at = 0; at + 1 < bytes.size(); at += 2) {
    const std::uint32_t unit = utf16_unit(bytes, at, high);
    if (unit == 0) return false;
    if (unit < 0x80) ++ascii;
  }
  return ascii > bytes.size() / 4;
}

std::expected<std::string, std::string> decode_utf16(std::string_view bytes, std::size_t high) {
  if (bytes.size() % 2 != 0)
    return std::unexpected("the text is UTF-16 with an odd number of bytes; save it as UTF-8");
  std::string out;
  for (std::size_t at = 0; at < bytes.size(); at += 2) {
    std::uint32_t code = utf16_unit(bytes, at, high);
    if ((code & 0xf800U) == 0xd800) {
      at += 2;
      const std::uint32_t low = at < bytes.size() ? utf16_unit(bytes, at, high) : 0;
      if (code >= 0xdc00 || (low & 0xfc00U) != 0xdc00)
        return std::unexpected("the text is UTF-16 with an unpaired surrogate; save it as UTF-8");
      code = 0x10000 + ((code - 0xd800) << 10U) + (low - 0xdc00);
    }
    append_code_point(out, code);
  }
  return out;
}

}  // namespace

std::expected<std::string, std::string> decode_saved_text(std::string_view bytes) {
  if (bytes.starts_with("\xef\xbb\xbf")) return std::string(bytes.substr(3));
  if (bytes.starts_with(std::string_view("\xff\xfe\0\0", 4)) ||
      bytes.starts_with(std::string_view("\0\0\xfe\xff", 4)))
    return std::unexpected("the text is UTF-32; save it as UTF-8");
  if (bytes.starts_with("\xff\xfe")) return decode_utf16(bytes.substr(2), 1);
  if (bytes.starts_with("\xfe\xff")) return decode_utf16(bytes.substr(2), 0);
  if (is_unmarked_utf16(bytes, 1)) return decode_utf16(bytes, 1);
  if (is_unmarked_utf16(bytes, 0)) return decode_utf16(bytes, 0);
  return std::string(bytes);
}

void append_code_point(std::string& out, std::uint32_t code) {
  if (code < 0x80) {
    out += static_cast<char>(code);
    return;
  }
  unsigned more = code < 0x800 ? 1 : code < 0x10000 ? 2 : 3;
  out += static_cast<char>((0xff80U >> more & 0xffU) | code >> (6 * more));
  while (more-- > 0) out += static_cast<char>(0x80U | (code >> (6 * more) & 0x3fU));
}

std::string_view strip_blanks(std::string_view text) {
  constexpr std::string_view kBlanks = " \t\f\r\n";
  const std::size_t first = text.find_first_not_of(kBlanks);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(kBlanks) - first + 1);
}

std::string lower_case(std::string_view text) {
  std::string lower(text);
  for (char& c : lower) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
  return lower;
}

}  // namespace esc
