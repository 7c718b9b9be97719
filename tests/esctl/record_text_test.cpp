// Tests the output formats of `topic consume` and the input formats of `topic produce`.
#include <gtest/gtest.h>

#include "record_format.h"
#include "record_input.h"

namespace esc::esctl {

namespace {

std::string formatted(std::string_view format, std::string_view value, bool for_terminal = false) {
  const TopicPartition partition{"t", 3};
  std::string out;
  RecordFormat::parse(format, for_terminal)
      .value()
      .append(out, {partition, 7, 86'400'005, {.value = as_bytes(value)}});
  return out;
}

TEST(RecordText, fields_and_escapes_are_replaced) {
  EXPECT_EQ(formatted(R"(%t:%p:%o [%k] %K %V %v %s{hex} %v{base64}\t%d{iso} %%%{\x25\\n\q\n)", "%o"),
            "t:3:7 [] -1 2 %o 256f JW8=\t1970-01-02T00:00:00.005Z %{%\\n\\q\n");
  for (const char* invalid : {"", "jsn", "%", "%v%", "%z", "%v{hx}", "%o{hex}"})
    EXPECT_FALSE(RecordFormat::parse(invalid, false).has_value()) << invalid;
}

TEST(RecordText, only_a_terminal_gets_control_characters_escaped) {
  const std::string value = "é\x1b[2J\r\n\t\xff";
  EXPECT_EQ(formatted("%v", value), value);
  EXPECT_EQ(formatted("%v", value, true), "é\\x1b[2J\\x0d\n\t\\xff");
}

TEST(RecordText, json_preserves_every_byte) {
  std::vector<std::string> values = {"", "null", "\\x41 \\\\ \\u0041", "\xe2\x80\xa8 \xf0\x9f\x98\x80",
                                     "\xed\xa0\x80"};
  for (int byte = 0; byte < 256; ++byte) values.emplace_back(2, static_cast<char>(byte));
  for (const std::string& value : values) {
    const std::string line = formatted("json", value);
    NewRecord record;
    ASSERT_TRUE(parse_record_line(line, {.json = true}, record).has_value()) << line;
    EXPECT_EQ(record.value, value) << line;
    EXPECT_TRUE(!record.key && record.partition == 3 && record.timestamp == 86'400'005);
  }
}

TEST(RecordText, json_input_never_drops_data_silently) {
  NewRecord record;
  ASSERT_TRUE(
      parse_record_line(R"({"key": 9007199254740993, "value": {"a": 1.50}})", {.json = true}, record));
  EXPECT_EQ(record.key, "9007199254740993");
  EXPECT_EQ(record.value, R"({"a": 1.50})");
  for (const char* line :
       {"{", "[]", R"({"key":"k"})", R"({"value":1,"id":2})", R"({"value":1} {"value":2})",
        R"({"value":"!","value_encoding":"base64"})", R"({"value":"00","value_encoding":"hex"})",
        R"({"value":1,"headers":["a"]})", R"({"value":1,"headers":"a"})", R"({"value":1,"partition":-1})",
        R"({"value":1,"timestamp":"now"})"})
    EXPECT_FALSE(parse_record_line(line, {.json = true}, record).has_value()) << line;
}

}  // namespace

}  // namespace esc::esctl
