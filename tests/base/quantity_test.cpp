#include "esc/base/quantity.h"

#include <gtest/gtest.h>

#include <array>
#include <limits>

#include "esc/base/units.h"

namespace esc {
namespace {

TEST(Quantity, milliseconds_have_up_to_three_decimals) {
  for (const char* text : {"0", "0.001", "0.25", "2.05", "60000"})
    EXPECT_EQ(format_milliseconds(parse_milliseconds(text).value_or(7)), text);
  EXPECT_EQ(parse_milliseconds(".5"), 500);
  for (const char* bad : {"", ".", "-1", ".-1", "0.0001", "1.2.3", "1e3", "nan", "2ms", "9223372036854776"})
    EXPECT_EQ(parse_milliseconds(bad), std::nullopt) << bad;
}

TEST(Quantity, sizes_have_binary_and_decimal_units) {
  EXPECT_EQ(parse_size("64MiB"), 64 << 20);
  EXPECT_EQ(parse_size("1 GB"), 1'000'000'000);
  EXPECT_EQ(parse_size("4096"), 4096);
  EXPECT_EQ(parse_size("10kib"), 10240);
  for (const char* bad : {"", "MiB", "-1", "64M", "1.5GiB", "9999999999TiB", "0x10", "1 2"}) {
    EXPECT_EQ(parse_size(bad), std::nullopt) << bad;
  }
}

TEST(Quantity, durations_must_be_whole_numbers_of_the_keys_unit) {
  EXPECT_EQ(parse_duration("10ms", kMillisecond), 10);
  EXPECT_EQ(parse_duration("7d", kMillisecond), 604'800'000);
  EXPECT_EQ(parse_duration("2000us", kMillisecond), 2);
  EXPECT_EQ(parse_duration("500us", kMillisecond), std::nullopt);
  EXPECT_EQ(parse_duration("1ms", kMicrosecond), 1000);
  EXPECT_EQ(parse_duration("15", kMicrosecond), 15);
  EXPECT_EQ(parse_duration("9223372036854775807d", kMillisecond), std::nullopt);
}

TEST(Quantity, an_integer_is_digits_perhaps_below_zero_and_nothing_else) {
  EXPECT_EQ(parse_integer("0"), 0);
  EXPECT_EQ(parse_integer("-17"), -17);
  EXPECT_EQ(parse_integer("-9223372036854775808"), std::numeric_limits<std::int64_t>::min());
  for (const std::string_view text : {"", "-", "+1", " 1", "1 ", "1_000", "1k", "1.5", "9223372036854775808"})
    EXPECT_EQ(parse_integer(text), std::nullopt) << text;
}

TEST(Quantity, printing_is_exact_and_reads_back) {
  for (const std::int64_t value : {std::int64_t{0}, std::int64_t{1}, std::int64_t{1000},
                                   std::int64_t{1} << 20, std::int64_t{3} << 30, std::int64_t{1'114'112}}) {
    EXPECT_EQ(parse_size(format_size(value)), value);
    EXPECT_EQ(parse_duration(format_duration(value, kMillisecond), kMillisecond), value);
    EXPECT_EQ(parse_duration(format_duration(value, kMicrosecond), kMicrosecond), value);
  }
  EXPECT_EQ(format_size(1 << 20), "1MiB");
  EXPECT_EQ(format_duration(604'800'000, kMillisecond), "7d");
}

TEST(Quantity, suggestions_find_slips_and_wrong_sections) {
  const std::vector<std::string_view> known = {"topics.segment_bytes", "tuning.wal.segment_bytes",
                                               "tuning.cores"};
  EXPECT_EQ(did_you_mean("tuning.corse", known), "tuning.cores");
  EXPECT_EQ(did_you_mean("cores", known), "tuning.cores");
  EXPECT_EQ(did_you_mean("segment_bytes", known), "topics.segment_bytes or tuning.wal.segment_bytes");
  EXPECT_EQ(did_you_mean("completely_different", known), "");
}

}  // namespace
}  // namespace esc
