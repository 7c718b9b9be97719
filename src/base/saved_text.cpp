#include "esc/base/saved_text.h"

#include <boost/locale/utf.hpp>
#include <iterator>

namespace esc {

std::expected<std::string, std::string> decode_saved_text(std::string_view bytes) {
  const auto wrong_encoding = [](const std::string& name) {
    return std::unexpected("the text is " + name + "; convert it with iconv -f " + name + " -t UTF-8");
  };
  if (bytes.starts_with("\xef\xbb\xbf")) return std::string(bytes.substr(3));
  if (bytes.starts_with(std::string_view("\xff\xfe\0\0", 4)) ||
      bytes.starts_with(std::string_view("\0\0\xfe\xff", 4)))
    return wrong_encoding("UTF-32");
  if (bytes.starts_with("\xff\xfe") || bytes.starts_with("\xfe\xff")) return wrong_encoding("UTF-16");
  // Without a byte order mark, UTF-16 has a zero byte in each ASCII character.
  if (bytes.size() >= 4 && bytes[0] != 0 && bytes[1] == 0 && bytes[3] == 0) return wrong_encoding("UTF-16LE");
  if (bytes.size() >= 4 && bytes[1] != 0 && bytes[0] == 0 && bytes[2] == 0) return wrong_encoding("UTF-16BE");
  return std::string(bytes);
}

void append_code_point(std::string& out, std::uint32_t code) {
  boost::locale::utf::utf_traits<char>::encode(code, std::back_inserter(out));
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

bool equals_ignoring_case(std::string_view a, std::string_view b) {
  return a.size() == b.size() && lower_case(a) == lower_case(b);
}

}  // namespace esc
