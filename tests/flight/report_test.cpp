#include "esc/flight/report.h"

#include <gtest/gtest.h>

#include "../../src/flight/budget_ledger.h"
#include "../../src/flight/thinning.h"

namespace esc::flight {
namespace {

TEST(Summary, names_the_most_frequent_cause_first) {
  Report report;
  report.causes = {{{Api::produce, Stage::disk, 2, Event::none, 5000}, 300},
                   {{Api::produce, Stage::ring, 1, Event::checkpoint, 5000}, 100},
                   {{Api::produce, Stage::ring, 1, Event::none, 5000}, 11},
                   {{Api::produce, Stage::queue, 1, Event::none, 5000}, 1},
                   {{Api::fetch, Stage::read, 3, Event::none, 250}, 1}};
  const auto findings = summarize(report);
  ASSERT_EQ(findings.size(), 4U);
  EXPECT_EQ(findings[0].sentence, "73 % of 412 requests over 5 ms waited for the disk of node 2");
  EXPECT_EQ(findings[1].sentence,
            "27 % of 412 requests over 5 ms waited for space in the frame ring of node 1, mostly during a "
            "checkpoint");
  EXPECT_TRUE(findings[2].sentence.starts_with("Less than 1 % of 412 "));
  EXPECT_EQ(findings[3].sentence, "1 fetch request over 0.25 ms waited for reads of records on node 3");

  Report other;
  other.causes = {{{Api::produce, Stage::disk, 2, Event::none, 2000}, 1'000'000}};
  report.merge(other, 0);
  EXPECT_EQ(summarize(report)[0].sentence,
            "99 % of 1,000,412 requests over their latency thresholds waited for the disk of node 2");
}

TEST(Thinning, keeps_the_counts_of_causes_and_topics_and_the_slowest_of_each_second) {
  std::vector<RecordedRequest> requests{{.start_us = 9'000'000, .latency_us = 200},
                                        {.start_us = 9'000'000, .latency_us = 100}};
  for (std::int32_t i = 0; i < 1000; ++i) {
    requests.push_back({.latency_us = 6000 + i,
                        .weight = 2,
                        .cause = {.stage = i < 10 ? Stage::cpu : Stage::disk},
                        .topics = {static_cast<TopicHash>(1 + i / 400)}});
  }
  const auto counts = [&] {
    std::map<std::pair<Stage, std::vector<TopicHash>>, std::uint32_t> sums;
    for (const RecordedRequest& each : requests) sums[{each.cause.stage, each.topics}] += each.weight;
    return sums;
  };
  const auto before = counts();
  thin(requests, 15);
  EXPECT_EQ(counts(), before);
  EXPECT_EQ(requests.size(), 15U);
  thin(requests, 0);
  ASSERT_EQ(requests.size(), 4U);
  EXPECT_EQ(requests[0].latency_us, 6999);
  EXPECT_EQ(requests[0].weight, 400U);
  EXPECT_EQ(requests[1].weight, 20U);
  EXPECT_EQ(requests[2].latency_us, 200);
  EXPECT_EQ(requests[3].weight, 1580U);
}

TEST(Thinning, a_topic_that_is_never_the_slowest_keeps_its_share) {
  std::map<TopicHash, std::uint32_t> counts;
  for (std::int64_t block = 0; block < 2000; ++block) {
    std::vector<RecordedRequest> requests;
    for (std::uint16_t topic = 1; topic <= 30; ++topic)
      requests.push_back(
          {.start_us = block * 5'000'000, .latency_us = 6000 + topic, .weight = 1, .topics = {topic}});
    thin(requests, 15);
    for (const RecordedRequest& each : requests) counts[each.topics[0]] += each.weight;
  }
  for (TopicHash topic = 1; topic <= 30; ++topic) EXPECT_NEAR(counts[topic], 2000, 600) << topic;
}

TEST(BudgetLedger, sums_the_last_hour_and_day_under_the_current_limit) {
  constexpr WallMs kNow = 20'000 * BudgetLedger::kDayMs;
  BudgetLedger ledger;
  for (const WallMs minutes_ago : {0, 1440, 59, 60, 1439, -5})
    ledger.add(kNow - minutes_ago * BudgetLedger::kMinuteMs,
               {{hash_topic("orders"), kMillisecond}, {100, 1}});
  ledger.add(kNow, {{hash_topic("orders"), kSecond}, {7, 7}});
  ledger.expire(kNow);
  BudgetUse use{.topic = "orders", .limit = kMillisecond};
  ledger.fill(use, kNow);
  EXPECT_EQ(use.hour, (BudgetCount{200, 2}));
  EXPECT_EQ(use.day, (BudgetCount{400, 4}));
  EXPECT_TRUE(use.day.holds());
  EXPECT_FALSE((BudgetCount{399, 4}).holds());
}

}  // namespace
}  // namespace esc::flight
