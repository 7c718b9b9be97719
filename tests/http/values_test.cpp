// Bytes as text, the partition of a key, and the order of lists.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "../../src/http/call.h"
#include "../../src/http/rest/times.h"
#include "esc/async_client/produce.h"
#include "esc/base/base64.h"
#include "esc/base/sorting.h"
#include "esc/base/text.h"

namespace esc::http {
namespace {

TEST(SortBy, keeps_the_order_of_rows_with_equal_keys) {
  std::vector<std::string> rows;
  std::vector<std::string> expected(40);
  for (std::size_t i = 0; i < 40; ++i) {
    rows.push_back((i % 2 == 0 ? "a" : "b") + std::to_string(i));
    expected[i / 2 + (i % 2 == 0 ? 20 : 0)] = rows.back();
  }
  sort_by(rows, std::greater(), [](const std::string& row) { return row.front(); });
  EXPECT_EQ(rows, expected);
}

TEST(Base64, has_the_examples_of_its_standard) {
  const std::pair<const char*, const char*> examples[] = {{"", ""},
                                                          {"f", "Zg=="},
                                                          {"fo", "Zm8="},
                                                          {"foo", "Zm9v"},
                                                          {"foob", "Zm9vYg=="},
                                                          {"fooba", "Zm9vYmE="},
                                                          {"foobar", "Zm9vYmFy"}};
  for (const auto& [bytes, text] : examples) {
    EXPECT_EQ(to_base64(bytes), text);
    EXPECT_EQ(from_base64(text), bytes);
  }
}

TEST(Base64, gives_every_byte_back) {
  std::string bytes;
  for (int i = 0; i < 256; ++i) bytes.push_back(static_cast<char>(i));
  EXPECT_EQ(from_base64(to_base64(bytes)), bytes);
  EXPECT_EQ(from_base64("-_-_"), from_base64("+/+/"));
  for (const char* text : {"Z", "Zm9vY", "Zm 9", "Zg=a", "\xff\xff"}) EXPECT_FALSE(from_base64(text)) << text;
}

TEST(Percent, encodes_what_paths_have_a_meaning_for) {
  const std::string name = "a/b?c#d e%f\"<\xc3\xa9>";
  EXPECT_EQ(percent_encoded(name), "a%2Fb%3Fc%23d%20e%25f%22%3C%C3%A9%3E");
  EXPECT_EQ(percent_decoded(percent_encoded(name)), name);
}

TEST(Time, is_text_of_iso_8601_or_milliseconds) {
  EXPECT_EQ(time_in("2021-02-05T19:14:42Z"), 1612552482000);
  EXPECT_EQ(time_in("2021-02-05T19:14:42.123Z"), 1612552482123);
  EXPECT_EQ(time_in("1612552482123"), 1612552482123);
  EXPECT_EQ(time_in("2021-02-05T19:14:42+00:00"), 1612552482000) << "as Python writes it";
  EXPECT_EQ(time_in("2021-02-05T20:44:42.123456789+01:30"), 1612552482123) << "as Go does";
  EXPECT_EQ(time_in("2021-02-05T14:14:42-05:00"), 1612552482000);
  EXPECT_EQ(utc_text(1612552482007), "2021-02-05T19:14:42.007Z");
  for (const char* text :
       {"", "now", "2021-02-30T19:14:42Z", "2021-02-05", "2021-02-05T19:14:42", "-1", "2021-02-05T19:14:nanZ",
        "2021-02-05T19:14:42+1", "2021-02-05T19:14:42+01:00Z", "1970-01-01T00:00:00+01:00"})
    EXPECT_FALSE(time_in(text)) << text;
}

// The hashes are those of Kafka's own test of murmur2, without their sign.
TEST(Partition, of_a_key_is_the_one_of_javas_producer) {
  const std::pair<const char*, std::int32_t> hashes[] = {
      {"21", -973932308},
      {"foobar", -790332482},
      {"a-little-bit-long-string", -985981536},
      {"a-little-bit-longer-string", -1486304829},
      {"lkjh234lh9fiuh90y23oiuhsafujhadof229phr9h19h89h8", -58897971},
      {"abc", 479470107}};
  for (const auto& [key, hash] : hashes) {
    EXPECT_EQ(client::partition_of(key, 1000), (hash & 0x7fffffff) % 1000) << key;
    EXPECT_EQ(client::partition_of(key, 1), 0);
  }
}

}  // namespace
}  // namespace esc::http
