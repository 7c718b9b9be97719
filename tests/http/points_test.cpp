#include "esc/async_client/points.h"

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

#include "../../src/http/parameters.h"
#include "esc/search/records.h"

namespace esc::http {
namespace {

TEST(Point, that_is_none_is_refused_by_the_name_of_its_parameter) {
  const std::map<std::string, std::string> parameters = {{"from", "noon"}};
  Fields query(parameters);
  EXPECT_EQ(wanted_point(query, "to", Point{Point::Kind::start}).kind, Point::Kind::start);
  (void)wanted_point(query, "from", Point());
  const auto read = query.check();
  ASSERT_FALSE(read);
  EXPECT_TRUE(read.error().message.starts_with("from must be start, end, an offset")) << read.error().message;
}

TEST(Partitions, are_a_list_of_numbers_or_all) {
  const std::set<std::int32_t> rejected = {-1};
  const auto wanted = [&rejected](std::string_view text) {
    const auto body = json::JsonView::parse(text);
    Fields fields(body.value(), 400);
    const std::set<std::int32_t> partitions = wanted_partitions(fields);
    return fields.check() ? partitions : rejected;
  };
  EXPECT_EQ(wanted("{}"), std::set<std::int32_t>());
  EXPECT_EQ(wanted(R"({"partitions": [3, 0, 3]})"), (std::set<std::int32_t>{0, 3}));
  for (const char* text : {"7", "[-1]", "[\"a\"]", "[0.5]", "[2147483648]"})
    EXPECT_EQ(wanted(std::string(R"({"partitions": )") + text + "}"), rejected) << text;
}

TEST(Position, is_what_an_answer_has_named) {
  const async_client::Offsets begin = {{{"orders", 0}, 1}, {{"orders", 3}, 1}};
  async_client::Offsets moved = begin;
  EXPECT_TRUE(search::go_to("0:12,3:7,end", "orders", moved)) << "the word is for the stream";
  EXPECT_EQ(moved, (async_client::Offsets{{{"orders", 0}, 12}, {{"orders", 3}, 7}}));
  for (const char* text : {"abc", "12", "end", "0:", "0:x", ":3", "x:3"}) {
    async_client::Offsets untouched = begin;
    EXPECT_FALSE(search::go_to(text, "orders", untouched)) << text;
  }
}

// Else all events of a partition would go where somebody deletes the old ones during an election.
TEST(Point, is_known_only_where_a_leader_has_told_it) {
  using enum Point::Kind;
  const async_client::Offsets ends = {{{"orders", 0}, 100}, {{"orders", 1}, 100}};
  const async_client::Offsets found = {{{"orders", 0}, 40}, {{"orders", 1}, -1}};
  EXPECT_EQ((async_client::offsets_within({time, 5}, found, ends)),
            (async_client::Offsets{{{"orders", 0}, 40}, {{"orders", 1}, 100}}));
  const async_client::Offsets firsts = {{{"orders", 0}, 40}, {{"orders", 1}, 95}};
  EXPECT_EQ((async_client::offsets_within({start}, firsts, ends)), firsts);
  EXPECT_EQ((async_client::offsets_within({last, 10}, firsts, ends)),
            (async_client::Offsets{{{"orders", 0}, 90}, {{"orders", 1}, 95}}));
  EXPECT_EQ((async_client::offsets_within({offset, 50}, firsts, ends)),
            (async_client::Offsets{{{"orders", 0}, 50}, {{"orders", 1}, 95}}));
  for (const Point::Kind kind : {start, offset, time, last})
    EXPECT_FALSE((async_client::offsets_within({kind, 5}, {{{"orders", 0}, 40}}, ends)));
}

}  // namespace
}  // namespace esc::http
