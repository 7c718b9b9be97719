#include "esc/monitor/attention.h"

#include <gtest/gtest.h>

#include <limits>
#include <string>
#include <string_view>
#include <vector>

namespace esc::monitor {
namespace {

constexpr WallMs kLookedAt = 1'770'000'000'000;
constexpr std::int64_t kAMinute = 60'000;
constexpr double kUnknownSpace = std::numeric_limits<double>::quiet_NaN();

// Looked at every minute, the last time now.
ConsumerGroupFacts group_with(std::string state, const std::vector<std::int64_t>& lags, std::int64_t lag_ms) {
  ConsumerGroupFacts group{.state = std::move(state), .lag_events = lags.back(), .lag_ms = lag_ms};
  for (std::size_t i = 0; i < lags.size(); ++i)
    group.looks.push_back({kLookedAt - static_cast<std::int64_t>(lags.size() - 1 - i) * kAMinute, lags[i]});
  return group;
}

TEST(Attention, an_idle_group_is_a_warning_with_a_harmless_next_step) {
  const auto need = evaluate_group("billing", group_with("Empty", {5000}, 3 * 60 * kAMinute), kLookedAt);
  ASSERT_TRUE(need);
  EXPECT_EQ(need->level, Severity::warn);
  EXPECT_EQ(need->sentence, "Consumer group billing has no active members. Lag: 5,000 records (3 h).");
  EXPECT_EQ(need->commands.back(), (std::vector<std::string>{"group", "describe", "billing"}));
}

TEST(Attention, a_transaction_needs_somebody_after_five_minutes) {
  client::Transaction open{.id = "-sink", .state = "Ongoing", .timeout_ms = 3'600'000, .started = kLookedAt};
  open.partitions = {{"orders", {0}}, {"totals", {1}}};
  EXPECT_FALSE(evaluate_transaction(open, kLookedAt + 4 * kAMinute));
  const auto need = evaluate_transaction(open, kLookedAt + 7 * kAMinute);
  ASSERT_TRUE(need);
  EXPECT_EQ(need->level, Severity::warn);
  EXPECT_EQ(need->sentence,
            "The transaction of -sink has been open for 7 min and blocks read_committed consumers of orders "
            "and other topics.");
  EXPECT_EQ(need->commands.back(), (std::vector<std::string>{"transaction", "describe", "--", "-sink"}));
  open.state = "PrepareCommit";
  EXPECT_EQ(evaluate_transaction(open, kLookedAt + 7 * kAMinute)->commands.back().front(), "cluster")
      << "what is decided cannot be aborted";
  open.state = "CompleteCommit";
  EXPECT_FALSE(evaluate_transaction(open, kLookedAt + 7 * kAMinute));
}

TEST(Attention, consumers_that_are_restarted_have_time_to_come_back) {
  EXPECT_EQ(evaluate_group("g", group_with("Empty", {10}, kAMinute), kLookedAt)->level, Severity::warn);
  EXPECT_FALSE(evaluate_group("g", group_with("Empty", {0}, 0), kLookedAt)) << "there is no lag";
}

TEST(Attention, a_group_that_falls_further_behind_is_told_from_one_with_ups_and_downs) {
  const auto need =
      evaluate_group("g", group_with("Stable", {100, 200, 300, 400, 500, 600}, 5 * kAMinute), kLookedAt);
  ASSERT_TRUE(need);
  EXPECT_EQ(need->level, Severity::warn);
  EXPECT_EQ(need->sentence,
            "Consumer group g is falling behind. Lag: 600 records (5 min), up by 500 in the last 5 min.");
  EXPECT_FALSE(
      evaluate_group("g", group_with("Stable", {100, 900, 100, 800, 50, 950}, 5 * kAMinute), kLookedAt));
  EXPECT_FALSE(evaluate_group("g", group_with("Stable", {100, 200, 300, 400, 500, 600}, 900), kLookedAt))
      << "it is a second behind, under more load";
  EXPECT_FALSE(evaluate_group("g", group_with("Stable", {100, 200}, 5 * kAMinute), kLookedAt))
      << "too soon to tell";
}

// As the group's coordinator tells it: each partition of a topic with its lag, the oldest event of a minute
// ago.
wire::GroupLagResponse::Partition lag_in(std::string_view topic, std::int32_t partition,
                                         std::int64_t events) {
  wire::GroupLagResponse::Partition told;
  told.topic = topic;
  told.partition_index = partition;
  told.lag_events = events;
  told.lag_ms = events > 0 ? kAMinute : 0;
  return told;
}

TEST(Attention, a_group_is_behind_on_topics_that_are_named) {
  ConsumerGroupFacts group{.state = "Empty"};
  const auto partitions = {lag_in("orders", 0, 5), lag_in("orders", 1, 6), lag_in("returns", 0, 7),
                           lag_in("stock", 0, 0)};
  wire::GroupLagResponse lag;
  lag.partitions = {partitions.begin(), partitions.size()};
  group.take_lag(lag, nullptr);
  const auto need = evaluate_group("billing", group, kLookedAt);
  ASSERT_TRUE(need);
  EXPECT_EQ(
      need->sentence,
      "Consumer group billing has no active members. Lag on orders and other topics: 18 records (1 min).");
  ASSERT_EQ(need->topics.size(), 2u) << "there is nothing to read in stock";
  EXPECT_EQ(need->topics[0].first, "orders");
  EXPECT_EQ(need->topics[0].second.lag_events, 11);
}

TEST(Attention, a_group_that_stays_at_an_open_transaction_names_it) {
  auto partition = lag_in("orders", 2, 5);
  partition.committed_offset = 40;
  partition.blocking_producer_id = 7;
  const wire::GroupLagResponse lag{.partitions = {&partition, 1}};
  ConsumerGroupFacts group{.state = "Stable", .muted = true};
  group.take_lag(lag, nullptr, kLookedAt - kAMinute);
  group.take_lag(lag, nullptr, kLookedAt);
  const auto need = evaluate_group("billing", group, kLookedAt, {{7, {.id = "checkout"}}});
  ASSERT_TRUE(need);
  EXPECT_EQ(
      need->sentence,
      "Consumer group billing is waiting for the open transaction of checkout in partition 2 of orders.");
  EXPECT_FALSE(need->muted) << "a mute applies only while the consumer group is idle";
  EXPECT_EQ(evaluate_group("billing", group, kLookedAt)->transactional_id, "");
  partition.committed_offset = 41;
  group.take_lag(lag, nullptr, kLookedAt);
  EXPECT_FALSE(evaluate_group("billing", group, kLookedAt)) << "it has reached the next transaction";
}

TEST(Attention, cluster_problems_come_first_and_idle_groups_share_a_line) {
  std::vector<AttentionItem> items;
  for (const int lag : {400, 900})
    items.push_back(*evaluate_group("g", group_with("Empty", {lag}, 60 * kAMinute), kLookedAt));
  items.push_back({.level = Severity::bad, .kind = "transaction_open"});
  items.push_back(from_health("node 3 is unreachable", Severity::warn));
  items.push_back(from_health("Raft group 1 has no leader", Severity::bad));
  sort_by_urgency(items);
  EXPECT_EQ(items[0].sentence, "Raft group 1 has no leader.");
  EXPECT_EQ(items[1].sentence, "Node 3 is unreachable.");
  EXPECT_EQ(items[3].lag_events, 900);
  EXPECT_EQ(summarize_similar(std::span(items).first(2)), "");
  EXPECT_EQ(summarize_similar(std::span(items).last(2)),
            "2 consumer groups have no active members. Total lag: 1,300 records.");
}

TEST(Attention, partitions_that_no_member_has_are_named) {
  const auto partitions = {lag_in("orders", 0, 900), lag_in("orders", 2, 6), lag_in("orders", 1, 7),
                           lag_in("orders", 3, 0)};
  wire::GroupLagResponse lag;
  lag.partitions = {partitions.begin(), partitions.size()};
  async_client::DescribedGroup described{
      .state = "Stable", .protocol_type = {}, .kind = {}, .assignor = {}, .members = {}};
  described.members.push_back(
      {.id = "one", .instance = {}, .client_id = {}, .host = {}, .assignment = {{"orders", {0}}}});
  ConsumerGroupFacts group{.state = "Stable"};
  group.take_lag(lag, &described);
  const auto need = evaluate_group("billing", group, kLookedAt);
  ASSERT_TRUE(need);
  EXPECT_EQ(need->kind, "partitions_unread");
  EXPECT_EQ(need->sentence,
            "Consumer group billing has no member assigned to partitions 1, 2 of orders, which has "
            "unconsumed records (1 min).");
  group.take_lag(lag, nullptr);
  EXPECT_TRUE(evaluate_group("billing", group, kLookedAt)) << "until the members are known again";
  described.state = "PreparingRebalance";
  group.take_lag(lag, &described);
  EXPECT_FALSE(evaluate_group("billing", group, kLookedAt)) << "they share out their partitions";
}

TEST(Attention, partitions_that_wait_for_long_are_told_whatever_else_has_just_come) {
  ConsumerGroupFacts group{.state = "Stable", .lag_events = 1'003};
  group.topics["orders"] = {.lag_events = 1'000, .lag_ms = 10, .unread = {0}, .unread_ms = 10};
  group.topics["returns"] = {
      .lag_events = 3, .lag_ms = 2 * kAMinute, .unread = {4}, .unread_ms = 2 * kAMinute};
  const auto need = evaluate_group("billing", group, kLookedAt);
  ASSERT_TRUE(need);
  EXPECT_EQ(need->sentence,
            "Consumer group billing has no member assigned to partition 4 of returns, which has unconsumed "
            "records (2 min).");
}

TEST(Attention, nobody_learns_how_far_a_group_is_behind_on_topics_that_he_may_not_see) {
  ConsumerGroupFacts group = group_with("Empty", {100, 200, 300, 400, 500, 600}, 9 * kAMinute);
  group.topics["orders"] = {.lag_events = 40, .lag_ms = 2 * kAMinute};
  group.topics["salaries"] = {.lag_events = 560, .lag_ms = 9 * kAMinute};
  group.retain_topics({"orders"});
  const auto need = evaluate_group("billing", group, kLookedAt);
  ASSERT_TRUE(need);
  EXPECT_EQ(need->sentence,
            "Consumer group billing has no active members. Lag on orders: 40 records (2 min).");
  group.retain_topics({});
  EXPECT_FALSE(evaluate_group("billing", group, kLookedAt));
}

TEST(Attention, a_hidden_topic_without_lag_hides_the_members_and_the_past) {
  ConsumerGroupFacts group = group_with("Stable", {100, 200}, kAMinute);
  group.topics = {{"orders", {.lag_events = 200}}, {"salaries", {}}};
  group.members = 2;
  group.same_topics_since = kLookedAt;
  group.retain_topics({"orders", "salaries"});
  EXPECT_EQ(group.same_topics_since, kLookedAt);
  group.retain_topics({"orders"});
  EXPECT_FALSE(group.topics.contains("salaries"));
  EXPECT_EQ(group.members, -1);
  EXPECT_TRUE(group.looks.empty());
  EXPECT_FALSE(group.same_topics_since);
}

TEST(Attention, growth_is_measured_on_the_same_topics) {
  ConsumerGroupFacts group = group_with("Stable", {100, 200, 300, 400, 500, 600}, 5 * kAMinute);
  group.topics["salaries"] = {.lag_events = 560, .lag_ms = 5 * kAMinute};
  const auto partitions = {lag_in("orders", 0, 40)};
  wire::GroupLagResponse lag;
  lag.partitions = {partitions.begin(), partitions.size()};
  group.take_lag(lag, nullptr);
  EXPECT_EQ(group.lag_events, 40);
  EXPECT_FALSE(evaluate_group("billing", group, kLookedAt)) << "the looks have counted salaries, too";
}

// A disk of 1000 GB that loses so much an hour for six hours.
DiskCurve disk_with(double free, double less_an_hour) {
  DiskCurve disk{.node = 2, .total_bytes = 1e12};
  for (int minute = 360; minute >= 0; --minute) disk.free_bytes.push_back(free + less_an_hour * minute / 60);
  return disk;
}

TEST(Attention, a_disk_that_fills_up_says_when_it_is_full) {
  const auto need = evaluate_disk(disk_with(240e9, 2e9));
  ASSERT_TRUE(need);
  EXPECT_EQ(need->level, Severity::warn);
  EXPECT_EQ(need->node, 2);
  EXPECT_EQ(need->sentence, "The disk of node 2 will be full in 5 days at the current rate (224 GiB free).");
  EXPECT_EQ(evaluate_disk(disk_with(240e9, 20e9))->level, Severity::bad) << "in twelve hours";
  EXPECT_FALSE(evaluate_disk(disk_with(900e9, 2e9))) << "in three weeks";
  EXPECT_FALSE(evaluate_disk(disk_with(240e9, -2e9))) << "retention frees more than comes";
}

TEST(Attention, a_burst_counts_once_in_the_forecast_of_a_disk) {
  DiskCurve disk{.node = 1, .total_bytes = 1e12, .free_bytes = std::vector<double>(70, 800e9)};
  std::fill_n(disk.free_bytes.begin(), 60, 850e9);
  EXPECT_FALSE(evaluate_disk(disk));
}

TEST(Attention, a_disk_that_is_nearly_full_is_bad_even_if_nothing_comes) {
  EXPECT_EQ(evaluate_disk(disk_with(20e9, 0))->level, Severity::bad);
  DiskCurve young{.node = 1, .total_bytes = 1e12, .free_bytes = {kUnknownSpace, 500e9, 400e9}};
  EXPECT_FALSE(evaluate_disk(young)) << "a minute tells nothing about a week";
  young.free_bytes = {kUnknownSpace};
  EXPECT_FALSE(evaluate_disk(young));
}

TEST(Attention, a_follower_is_slow_when_it_is_behind_again_and_again) {
  EXPECT_FALSE(evaluate_follower(3, {0, 5000, 0, kUnknownSpace, 0, 0, 5000, 0, 0, 0}));
  const auto need = evaluate_follower(3, {0, 5000, 0, kUnknownSpace, 5000, 0, 5000, 0, 0, 0});
  ASSERT_TRUE(need);
  EXPECT_EQ(need->sentence, "Node 3 is slow: its replicas lagged in 3 of the last 10 minutes.");
}

}  // namespace
}  // namespace esc::monitor
