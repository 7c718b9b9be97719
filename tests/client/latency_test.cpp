#include <gtest/gtest.h>

#include <array>

#include "esc/client/latency_json.h"

namespace esc::client {
namespace {

wire::NodeStatusResponse recording_node(std::int32_t id) {
  return {.node_id = id,
          .sections = wire::status_section::kSlowRequests | wire::status_section::kLatencyBudgets};
}

wire::SlowCause produce_cause(flight::Stage stage, std::int32_t node, std::int64_t requests) {
  return {.api = 1,
          .stage = static_cast<std::int8_t>(stage),
          .node_id = node,
          .threshold_us = 5000,
          .requests = requests};
}

TEST(SlowRequests, causes_add_up_and_each_node_has_its_own_topic_indexes) {
  const std::array causes = {produce_cause(flight::Stage::disk, 2, 150),
                             produce_cause(flight::Stage::cpu, 1, 112)};
  const std::array<wire::String, 2> names = {"orders", "payments"};
  const std::array indexes = {0, 7, -1};
  const std::array<wire::SlowTimeline, 3> timelines = {{{.latency_us = 7000, .topics = indexes},
                                                        {.latency_us = 6000},
                                                        {.latency_us = 9000, .topics = indexes}}};
  auto first = recording_node(1);
  first.slow_causes = causes;
  first.slow_topics = names;
  first.slow_timelines = std::span(timelines).first(2);
  auto second = recording_node(2);
  second.slow_causes = std::span(causes).first(1);
  second.slow_topics = std::span(names).last(1);
  second.slow_timelines = std::span(timelines).last(1);
  const auto slow = merge_slow_requests({.timelines = 2}, std::vector<NodeReport>{{1, &first}, {2, &second}});
  EXPECT_EQ(summarize(slow.report).at(0).sentence,
            "73 % of 412 requests over 5 ms waited for the disk of node 2");
  ASSERT_EQ(slow.report.requests.size(), 2u);
  EXPECT_EQ(slow.report.requests[0].node, 2);
  EXPECT_EQ(slow.topics_of(slow.report.requests[0]), std::vector<std::string>{"payments"});
  EXPECT_EQ(slow.topics_of(slow.report.requests[1]), std::vector<std::string>{"orders"});
}

TEST(SlowRequests, every_node_without_a_report_has_a_reason) {
  const auto fine = recording_node(1);
  const wire::NodeStatusResponse old{.node_id = 2};
  auto behind = recording_node(4);
  behind.slow_error = wire::ErrorCode::unknown_topic_or_partition;
  const std::vector<NodeReport> nodes = {{1, &fine}, {2, &old}, {3}, {4, &behind}, {5, &fine}};
  const auto slow = merge_slow_requests({}, nodes);
  ASSERT_EQ(slow.missing.size(), 4u);
  EXPECT_TRUE(slow.missing.at(2).contains("did not report"));
  EXPECT_TRUE(slow.missing.at(3).contains("unreachable"));
  EXPECT_TRUE(slow.missing.at(4).contains("UNKNOWN_TOPIC"));
  EXPECT_TRUE(slow.missing.at(5).contains("node 1 responded"));
  EXPECT_EQ(slow.rejection, wire::ErrorCode::none);
  EXPECT_EQ(merge_slow_requests({}, std::span(nodes).subspan(1)).rejection, behind.slow_error);
}

TEST(SlowRequests, a_stage_of_a_later_release_is_rendered) {
  const std::array causes = {produce_cause(static_cast<flight::Stage>(200), 1, 3)};
  auto node = recording_node(1);
  node.slow_causes = causes;
  const auto text =
      json_text(merge_slow_requests({}, std::vector<NodeReport>{{1, &node}}), JsonLayout::one_line);
  EXPECT_TRUE(text.contains(R"("stage":"unknown","node":1,"requests":3,"total":3,"during":null)")) << text;
}

TEST(LatencyBudgets, topics_add_up_over_nodes_and_node_budgets_do_not) {
  const std::array<wire::LatencyBudget, 2> budgets = {
      {{"orders", 2500, 1000, 11, 5000, 11}, {"", 9000, 100, 1, 100, 1}}};
  auto first = recording_node(1);
  auto second = recording_node(2);
  first.latency_budgets = second.latency_budgets = budgets;
  const auto merged = merge_latency_budgets(std::vector<NodeReport>{{1, &first}, {2, &second}, {3}});
  ASSERT_EQ(merged.budgets.size(), 3u);
  EXPECT_EQ(merged.budgets[1].subject(), "node 2");
  EXPECT_TRUE(merged.budgets[1].hour.holds() && merged.budgets[2].day.holds() && merged.missing.contains(3));
  EXPECT_EQ(merged.budgets[2].violation(),
            "topic orders is over its p99 latency budget: 1.1 % of 2,000 produce requests took more than 2.5 "
            "ms in the last hour");
}

TEST(LatencyBudgets, rounding_never_hides_a_violation) {
  EXPECT_EQ(share_over({1'000'000, 10'000}), "1 % of 1,000,000");
  EXPECT_EQ(share_over({1'000'000, 10'001}), "1.01 % of 1,000,000");
  EXPECT_EQ(share_over({}), "no requests");
}

}  // namespace
}  // namespace esc::client
