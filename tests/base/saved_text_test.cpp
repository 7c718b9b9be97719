#include "esc/base/saved_text.h"

#include <gtest/gtest.h>

namespace esc {
namespace {

std::string in_utf16(std::u16string_view text, bool big_endian) {
  std::string bytes;
  for (const char16_t unit : text) {
    bytes += static_cast<char>(big_endian ? unit >> 8 : unit & 0xff);
    bytes += static_cast<char>(big_endian ? unit & 0xff : unit >> 8);
  }
  return bytes;
}

TEST(SavedText, a_byte_order_mark_is_skipped) {
  const std::string clean = "password=caf\u00e9 \u20ac \U0001F511\r\n";
  EXPECT_EQ(decode_saved_text(clean), clean);
  EXPECT_EQ(decode_saved_text("\xef\xbb\xbf" + clean), clean);
}

TEST(SavedText, other_bytes_stay_as_they_are) {
  for (const std::string& bytes :
       {std::string(), std::string("a"), std::string("caf\xe9"), std::string(8, '\0')})
    EXPECT_EQ(decode_saved_text(bytes), bytes);
}

TEST(SavedText, an_error_names_the_encoding) {
  const auto error = [](const std::string& bytes) {
    const auto text = decode_saved_text(bytes);
    return text ? std::string() : text.error();
  };
  for (const bool big_endian : {false, true})
    EXPECT_EQ(error(in_utf16(u"\ufeffab", big_endian)),
              "the text is UTF-16; convert it with iconv -f UTF-16 -t UTF-8");
  EXPECT_TRUE(error(in_utf16(u"ab", false)).contains("iconv -f UTF-16LE "));
  EXPECT_TRUE(error(in_utf16(u"ab", true)).contains("iconv -f UTF-16BE "));
  EXPECT_TRUE(error(std::string("\xff\xfe\0\0a\0\0\0", 8)).contains("UTF-32"));
}

}  // namespace
}  // namespace esc
