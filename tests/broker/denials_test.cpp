// Tests a core's list of recent authorization denials.
#include "esc/broker/denials.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <string>

#include "world.h"
#include "written_log.h"

namespace esc::broker::test {
namespace {

struct Refused : testing::Test {
  void note(const std::string& topic, const std::string& principal = "User:ann") {
    pass(kMillisecond);
    denials.note({.principal = principal, .address = {}}, {.operation = auth::Operation::read,
                                                           .type = auth::ResourceType::topic,
                                                           .name = topic,
                                                           .rejected = true});
  }
  void pass(Nanos time) {
    for (; time > 0; time -= kMillisecond) {
      clock.run_for(kMillisecond);
      denials.do_work(clock.now());
    }
  }

  Written written{obs::LogLevel::warn};
  sim::SimClock clock;
  obs::Registry registry;
  Denials denials{written.logger.source("core0"), clock, registry.scope().counter("total", "Denials."),
                  false};
};

TEST_F(Refused, are_told_the_newest_first_with_how_often_they_came) {
  note("a");
  note("b");
  note("a", "User:bob");
  note("a");
  const auto all = denials.all();
  ASSERT_EQ(all.size(), 3u);
  EXPECT_EQ(all[0].name, "a");
  EXPECT_EQ(all[0].principal, "User:ann");
  EXPECT_EQ(all[0].times, 2u);
  EXPECT_EQ(all[0].last, clock.wall_ms());
  EXPECT_EQ(all[1].principal, "User:bob");
  EXPECT_EQ(all[2].name, "b");
}

TEST_F(Refused, make_room_by_the_oldest) {
  for (std::size_t i = 0; i < Denials::kCountMax; ++i) note("topic-" + std::to_string(i));
  note("topic-0");
  note("new");
  const auto all = denials.all();
  ASSERT_EQ(all.size(), Denials::kCountMax);
  EXPECT_EQ(all[0].name, "new");
  EXPECT_EQ(all[0].times, 1u);
  EXPECT_EQ(all[1].name, "topic-0");
  EXPECT_EQ(all[1].times, 2u);
  EXPECT_EQ(all.back().name, "topic-2");
  EXPECT_EQ(denials.dropped(), 1u);
  EXPECT_EQ(written.count("refusals_dropped principal=User:ann"), 1u);
}

TEST_F(Refused, a_repetition_is_logged_every_ten_seconds_and_hides_nothing) {
  for (int i = 0; i < 500; ++i) note("a");
  note("b", "User:nightly");
  EXPECT_EQ(written.count("access_refused principal=User:ann"), 1u);
  EXPECT_EQ(written.count("operation=Read resource=topic name=b "), 1u);
  pass(10 * kSecond);
  note("a");
  EXPECT_EQ(written.count("times=501"), 1u);
}

TEST_F(Refused, each_entry_of_a_burst_is_logged) {
  for (std::size_t i = 0; i < Denials::kCountMax; ++i) note("topic-" + std::to_string(i));
  EXPECT_LT(written.count("access_refused"), 500u) << "the lines are paced";
  pass(10 * kSecond);
  EXPECT_EQ(written.count("access_refused"), Denials::kCountMax);
  EXPECT_EQ(denials.dropped(), 0u);
}

TEST_F(Refused, a_principal_with_endless_names_displaces_no_other) {
  note("early", "User:bob");
  for (int i = 0; i < 15'000; ++i) {
    note("topic-" + std::to_string(i));
    if (i == 14'000) note("late", "User:bob");
  }
  EXPECT_EQ(written.count("access_refused principal=User:bob"), 2u);
  EXPECT_LT(written.count("access_refused"), Denials::kCountMax + 100);
  const auto all = denials.all();
  EXPECT_EQ(all.size(), Denials::kCountMax);
  EXPECT_EQ(std::ranges::count(all, std::string("User:bob"), &Denial::principal), 2);
}

TEST_F(Refused, endless_principals_stay_within_the_limit) {
  for (std::size_t i = 0; i < Denials::kCountMax + 10; ++i) note("a", "User:" + std::to_string(i));
  pass(20 * kSecond);
  EXPECT_EQ(denials.all().size(), Denials::kCountMax);
  EXPECT_EQ(denials.dropped(), 10u);
}

}  // namespace
}  // namespace esc::broker::test
