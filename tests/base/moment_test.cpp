#include "esc/base/moment.h"

#include <gtest/gtest.h>

namespace esc {
namespace {

constexpr std::int64_t kNow = 1'770'000'000'000;
constexpr std::int64_t kHour = 3'600'000;

TEST(Moment, is_a_date_a_time_or_how_long_ago) {
  EXPECT_EQ(parse_moment("1970-01-02Z", kNow), 24 * kHour);
  EXPECT_EQ(parse_moment("2026-03-01T14:30:05Z", kNow), 1'772'375'405'000);
  EXPECT_EQ(parse_moment("2026-03-01 14:30Z", kNow), 1'772'375'400'000);
  EXPECT_EQ(parse_moment("2026-03-01T16:30:05.25+02:00", kNow), 1'772'375'405'250);
  EXPECT_EQ(parse_moment("2026-03-01T11:00:05,123456789-0330", kNow), 1'772'375'405'123);
  EXPECT_EQ(parse_moment("2026-03-01T14:30+24:00", kNow), std::nullopt);
  EXPECT_EQ(parse_moment("2026-03-01-14:30", kNow), std::nullopt);
  EXPECT_EQ(parse_moment("2h", kNow), kNow - 2 * kHour);
  EXPECT_EQ(parse_moment("5m", kNow), kNow - kHour / 12);
}

TEST(Moment, is_nothing_else) {
  for (const char* text : {"", "7", "yesterday", "2026-13-01", "2026-02-30", "2026-03-01T25:00", "2026-3-1",
                           "h", "2026-03-01T14:30:05ZZ", "-2h"})
    EXPECT_EQ(parse_moment(text, kNow), std::nullopt) << text;
}

TEST(Setting, has_units_where_its_name_says_so) {
  EXPECT_EQ(plain_setting("retention.ms", "7d"), "604800000");
  EXPECT_EQ(plain_setting("retention.ms", "2w"), "1209600000");
  EXPECT_EQ(plain_setting("retention.ms", "7 days"), "604800000");
  EXPECT_EQ(plain_setting("retention.ms", "90sec"), "90000");
  EXPECT_EQ(plain_setting("retention.ms", "5mins"), "300000");
  EXPECT_EQ(plain_setting("segment.bytes", "64MiB"), "67108864");
  EXPECT_EQ(plain_setting("segment.bytes", "1G"), "1073741824");
  for (const char* text : {"-1", "soon", "", "1.5d"}) EXPECT_EQ(plain_setting("retention.ms", text), text);
  EXPECT_EQ(plain_setting("cleanup.policy", "7d"), "7d");
}

TEST(Sizes, are_short) {
  EXPECT_EQ(size_text(-1), "?");
  EXPECT_EQ(size_text(1023), "1023 B");
  EXPECT_EQ(size_text(1536), "1.5 KiB");
  EXPECT_EQ(size_text(std::int64_t{5} << 40), "5.0 TiB");
}

TEST(Moment, only_durations_below_ten_units_have_a_fraction) {
  EXPECT_EQ(duration_text(1'900), "1.9 s");
  EXPECT_EQ(duration_text(44'300), "44 s");
  EXPECT_EQ(duration_text(96'000), "1.6 min");
  EXPECT_EQ(duration_text(7'200'000), "2 h");
  EXPECT_EQ(duration_text(3 * 86'400'000 - 1), "2 days");
}

}  // namespace
}  // namespace esc
