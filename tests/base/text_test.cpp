#include "esc/base/text.h"

#include <gtest/gtest.h>

#include "esc/base/prng.h"
#include "esc/base/random_bytes.h"

namespace esc {
namespace {

std::string escaped(TextPlace place, std::string_view text) {
  std::string out;
  append_escaped(out, place, text);
  return out;
}

TEST(Text, each_output_gets_names_in_its_own_way) {
  struct Case {
    std::string name, json, label, line;
  };
  const Case cases[] = {
      {"orders", "orders", "orders", "orders"},
      {"caf\xc3\xa9 \xf0\x9f\x98\x80", "caf\xc3\xa9 \xf0\x9f\x98\x80", "caf\xc3\xa9 \xf0\x9f\x98\x80",
       "caf\xc3\xa9 \xf0\x9f\x98\x80"},
      {"caf\xe9", "caf\\\\xe9", "caf\\\\xe9", "caf\\xe9"},
      {"a\"b", "a\\\"b", "a\\\"b", "a\"b"},
      {"a\\b", "a\\\\b", "a\\\\b", "a\\b"},
      {"a\\x41", "a\\\\x5cx41", "a\\\\x5cx41", "a\\x5cx41"},
      {"a\nb", "a\\nb", "a\\nb", "a\\x0ab"},
      {"a\rb", "a\\u000db", "a\\\\x0db", "a\\x0db"},
      {std::string("a\0b", 3), "a\\\\x00b", "a\\\\x00b", "a\\x00b"},
      {"\xc2\x9b", "\\u009b", "\\\\xc2\\\\x9b", "\\xc2\\x9b"},                  // a terminal's escape
      {"\xe2\x80\xae", "\\u202e", "\\\\xe2\\\\x80\\\\xae", "\\xe2\\x80\\xae"},  // from right to left
      {"\xed\xa0\x80", "\\\\xed\\\\xa0\\\\x80", "\\\\xed\\\\xa0\\\\x80", "\\xed\\xa0\\x80"},  // a surrogate
      {"\xc0\xaf", "\\\\xc0\\\\xaf", "\\\\xc0\\\\xaf", "\\xc0\\xaf"},  // an overlong form
  };
  for (const Case& known : cases) {
    EXPECT_EQ(escaped(TextPlace::json, known.name), known.json);
    EXPECT_EQ(escaped(TextPlace::label, known.name), known.label);
    EXPECT_EQ(escaped(TextPlace::line, known.name), known.line);
  }
}

TEST(Text, a_name_that_was_shown_can_be_typed_again) {
  for (const std::string& name :
       {std::string("plain"), std::string("  a b "), std::string("\\x41"), std::string("\\\\x41"),
        std::string("\\x4\x01"), std::string("\\"), std::string("caf\xe9"), std::string(1024, '\n')}) {
    EXPECT_EQ(typed(shown(name)), name);
  }
  EXPECT_EQ(shown(" a b "), "\\x20a b\\x20");
  EXPECT_EQ(typed("a\\b\\xZ1"), "a\\b\\xZ1") << "any other backslash stays one";
}

TEST(Text, random_bytes_come_back_whole_and_never_leave_their_line) {
  Prng prng(19);
  const std::string_view likely = "\\x4a1 \n\"\xc3\xa9\xff";
  for (int round = 0; round < 2000; ++round) {
    std::string name;
    for (std::uint64_t size = prng.next() % 12; size > 0; --size) name += likely[prng.next() % likely.size()];
    const std::string line = shown(name);
    EXPECT_EQ(typed(line), name) << line;
    EXPECT_EQ(line.find('\n'), std::string::npos);
  }
}

TEST(Text, clients_are_told_names_in_utf8_and_may_use_what_they_were_told) {
  for (const std::string& name : {std::string("plain"), std::string("a\nb"), std::string("\\x41")}) {
    EXPECT_EQ(utf8(name), name);
    EXPECT_EQ(unescape_client_name(name), name);
  }
  EXPECT_EQ(utf8("caf\xe9"), "caf\\xe9");
  for (const std::string& name : {std::string("caf\xe9"), std::string("\\x41\n\xff")})
    EXPECT_EQ(unescape_client_name(utf8(name)), name);
}

TEST(Text, is_cut_between_characters) {
  EXPECT_EQ(cut("caf\xc3\xa9s", 4), "caf");
  EXPECT_EQ(cut("caf\xc3\xa9s", 5), "caf\xc3\xa9");
  EXPECT_EQ(cut("short", 10), "short");
  EXPECT_EQ(cut(std::string(20, '\x80'), 10).size(), 7u);
}

TEST(Text, bytes_in_hex_have_two_digits_each) {
  EXPECT_EQ(in_hex(std::string_view("\0\x0f\xa0z", 4)), "000fa07a");
}

TEST(RandomBytes, are_as_many_as_wanted_and_never_the_same) {
  for (const std::size_t count : {0U, 1U, 256U, 1000U}) EXPECT_EQ(random_bytes(count).size(), count);
  const std::string long_one = random_bytes(1000);
  EXPECT_NE(long_one.substr(0, 400), long_one.substr(600));
  EXPECT_NE(random_bytes(16), random_bytes(16));
}

}  // namespace
}  // namespace esc
