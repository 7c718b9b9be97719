#include "esc/json/json_view.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>

#include "esc/json/line_place.h"

namespace esc::json {
namespace {

TEST(JsonView, keeps_values_as_they_were_written) {
  const std::string text = R"( {"b": {"z" : 1, "a":12345678901234567890123456789.10}, "a": [ 1,2 ] } )";
  const auto json = JsonView::parse(text);
  ASSERT_TRUE(json);
  EXPECT_EQ(json->member("b")->text(), R"({"z" : 1, "a":12345678901234567890123456789.10})");
  EXPECT_EQ(json->member("a")->text(), "[ 1,2 ]");
  EXPECT_FALSE(json->member("z")) << "it belongs to an inner object";
}

TEST(JsonView, finds_members_whatever_is_in_their_names_and_values) {
  const auto json = JsonView::parse(R"({"a\"b":"}],{[","\u0061":2,"n":null,"t":true,"":7})");
  ASSERT_TRUE(json);
  EXPECT_EQ(json->member("a\"b")->string(), "}],{[");
  EXPECT_EQ(json->integer("a"), 2);
  EXPECT_FALSE(json->member("n"));
  EXPECT_EQ(json->member("t")->text(), "true");
  ASSERT_EQ(json->members().size(), 5u);
  EXPECT_EQ(json->members()[1].first, "a");
  EXPECT_EQ(json->integer(""), 7);
  EXPECT_EQ(JsonView::parse(R"({"a":1,"a":2})")->integer("a"), 2) << "the last one counts, as in browsers";
}

TEST(JsonView, unescapes_text_and_refuses_other_kinds) {
  const auto json = JsonView::parse(R"(["\u00e9\n\ud83d\ude00", 7, 7.0, 1e3, -5, "7"])");
  ASSERT_TRUE(json);
  const auto items = json->items();
  ASSERT_EQ(items.size(), 6u);
  EXPECT_EQ(items[0].string(), "\xc3\xa9\n\xf0\x9f\x98\x80");
  EXPECT_EQ(items[1].integer(), 7);
  EXPECT_FALSE(items[2].integer());
  EXPECT_FALSE(items[3].integer());
  EXPECT_EQ(items[4].integer(), -5);
  EXPECT_FALSE(items[5].integer());
  EXPECT_FALSE(items[1].string());
}

TEST(JsonView, refuses_what_is_no_json) {
  for (const char* text : {"", " ", "{", "}", "{\"a\":}", "[1,]", "{'a':1}", "1 2", "nul", "\"a", "{\"a\" 1}",
                           "\"\x01\"", "\"\xff\"", "[1]]", "{}{}", "NaN", "[1 2]"}) {
    EXPECT_FALSE(JsonView::parse(text)) << text;
  }
}

TEST(JsonView, refuses_what_is_nested_too_deep) {
  const auto nested = [](int depth) {
    return std::string(static_cast<std::size_t>(depth), '[') +
           std::string(static_cast<std::size_t>(depth), ']');
  };
  EXPECT_TRUE(JsonView::parse(nested(kJsonDepthMax)));
  EXPECT_FALSE(JsonView::parse(nested(kJsonDepthMax + 1)));
  EXPECT_FALSE(JsonView::parse(nested(1'000'000)));
}

TEST(JsonView, knows_what_stands_before_it) {
  const std::string text = R"( {"a" : [1, {"b":2}]} )";
  const auto json = JsonView::parse(text);
  ASSERT_TRUE(json);
  EXPECT_EQ(json->before(), " ");
  const JsonView inner = json->member("a")->items()[1];
  EXPECT_EQ(inner.before(), R"( {"a" : [1, )");
  EXPECT_EQ(inner.names()[0].before(), R"( {"a" : [1, {)");
  EXPECT_EQ(inner.alone().before(), "");
  EXPECT_EQ(inner.alone().text(), inner.text());
  bool all_is_json = false;
  EXPECT_EQ(JsonView::parse_many("{}  [1]", all_is_json)[1].before(), "{}  ");
}

TEST(JsonFault, is_where_a_text_stops_being_json) {
  const std::pair<std::string, std::size_t> faults[] = {
      {"", 0},
      {"{\"a\":1,}", 7},
      {"{\"a\" 1}", 5},
      {"{\"a\":1\n \"b", 10},
      {"{\"a\":'b'}", 5},
      {"{} {", 3},
      {"\"a\nb\"", 2},
      {"{\"a\":1e999}", 5},
      {"\xef\xbb\xbf{\"a\":1}", 0},
      {std::string("{\"a\":1}\0", 8), 7},
      {std::string("1\0\"b\":2", 7), 1},
      {std::string(100, '['), kJsonDepthMax},
      {"x" + std::string(100, '['), 0},
      {R"({"[[":"\"[[","a":)" + std::string(100, '['), 17 + kJsonDepthMax - 1}};
  for (const auto& [text, at] : faults) {
    EXPECT_FALSE(JsonView::parse(text)) << text;
    const JsonFault fault = fault_in(text);
    EXPECT_EQ(fault.at, at) << text << ": " << fault.why;
    EXPECT_FALSE(fault.why.empty()) << text;
  }
  const std::string long_word(1'000'000, 'x');
  EXPECT_LT(fault_in("[\"" + long_word + "\nb\"]").why.size(), 200u) << "what was read is not repeated";
}

TEST(LinePlace, counts_lines_and_characters_as_editors_do) {
  const LinePlace begin;
  EXPECT_EQ(begin.in_words(), "line 1, column 1");
  EXPECT_EQ(begin.behind("{\"\xc3\xa9\":").in_words(), "line 1, column 6");
  EXPECT_EQ(begin.behind("{\r\n  \"a\"\n").in_words(), "line 3, column 1");
  EXPECT_EQ(begin.behind("ab\nc").behind("de").in_words(), "line 2, column 4");
}

TEST(JsonView, takes_one_value_after_the_other) {
  bool all_is_json = false;
  const auto values = JsonView::parse_many("{\"a\":1}{\"a\":2}\r\n {\"a\":3}\n", all_is_json);
  EXPECT_TRUE(all_is_json);
  ASSERT_EQ(values.size(), 3u);
  EXPECT_EQ(values[2].integer("a"), 3);
  for (const char* text : {"{\"a\":1}}", "{\"a\":1}, {\"a\":2}", "{\"a\":1} {\"a\":", "{\"a\":1} 2{}",
                           "{\"a\":1} \xef\xbb\xbf\"b\""}) {
    EXPECT_EQ(JsonView::parse_many(text, all_is_json).size(), 1u) << text;
    EXPECT_FALSE(all_is_json) << text;
  }
  EXPECT_TRUE(JsonView::parse_many("", all_is_json).empty());
  EXPECT_TRUE(all_is_json);
}

}  // namespace
}  // namespace esc::json
