#include <gtest/gtest.h>

#include <vector>

#include "esc/monitor/metrics_filter.h"
#include "esc/monitor/mirror_json.h"
#include "esc/monitor/mirror_metrics.h"

namespace esc::monitor {
namespace {

using MirrorProgress = wire::MirrorProgressResponse;

class MirrorMetrics : public testing::Test {
 protected:
  static std::string render(const std::vector<client::MirrorReport>& mirrors) {
    std::vector<std::byte> bytes(1 << 20);
    wire::Writer writer(bytes);
    wire::encode(writer, MirrorProgress{.mirrors = mirrors}, 0);
    std::string text;
    write_mirror_metrics(writer.written(), {{"cluster", "c"}}, text);
    return text;
  }
  // Returns -1 if there is no such series.
  std::int64_t value(const std::string& name, const std::string& more_labels = "") const {
    const std::string text = render({mirror_});
    const std::string series = "\nesc_mirror_" + name + R"({cluster="c",mirror="m")" + more_labels + "} ";
    const std::size_t at = text.find(series);
    return at == std::string::npos ? -1 : std::stoll(text.substr(at + series.size()));
  }
  static std::size_t samples(std::string_view text, const std::string& prefix = "esc_") {
    std::size_t count = 0;
    for (auto at = text.find("\n" + prefix); at != std::string_view::npos;
         at = text.find("\n" + prefix, at + 1))
      ++count;
    return count;
  }

  std::vector<MirrorProgress::Topic> topics_{{"a", 2, 10, 2500, 1}, {"b", 3, 5, 7900, 2}};
  std::vector<std::int32_t> one_{0};
  std::vector<std::int32_t> two_{1, 2};
  std::vector<MirrorProgress::Problem> problems_{{"a", one_, true, "lost"}, {"b", two_, false, "down"}};
  std::vector<MirrorProgress::Item> items_{{.name = "a"}, {.name = "c", .needs_operator = true}};
  std::vector<wire::String> security_{"x", "y"};
  std::vector<wire::String> written_{"d", "e", "f"};
  client::MirrorReport mirror_{.name = "m",
                               .state = client::MirrorState::following,
                               .source_cluster_id = "source",
                               .topics = topics_,
                               .problems = problems_,
                               .runs_rounds = true,
                               .complete_at_ms = 1'700'000'000'900,
                               .round = {.items = items_},
                               .security_problems = security_,
                               .written_topics = written_};
};

TEST_F(MirrorMetrics, a_following_mirror_has_totals_and_series_for_its_topics) {
  EXPECT_EQ(value("state", R"(,state="following")"), 1);
  EXPECT_EQ(value("partitions"), 5);
  EXPECT_EQ(value("lag_records"), 15);
  EXPECT_EQ(value("lag_seconds"), 7);
  EXPECT_EQ(value("missed_offsets"), 3);
  EXPECT_EQ(value("topic_lag_records", R"(,topic="a")"), 10);
  EXPECT_EQ(value("topic_lag_seconds", R"(,topic="a")"), 2);
  EXPECT_EQ(value("stopped_partitions"), 1);
  EXPECT_EQ(value("retrying_partitions"), 2);
  EXPECT_EQ(value("last_round_seconds"), 1'700'000'000);
  EXPECT_EQ(value("not_copied"), 1);
  EXPECT_EQ(value("security_problems"), 2);
  EXPECT_EQ(value("written_topics"), 3);
}

TEST_F(MirrorMetrics, reachability_is_unknown_before_the_first_attempt) {
  EXPECT_EQ(value("source_reachable"), 1);
  mirror_.source_error = "denied";
  EXPECT_EQ(value("source_reachable"), 0);
  mirror_.source_error = mirror_.source_cluster_id = "";
  EXPECT_EQ(value("source_reachable"), -1);
}

TEST_F(MirrorMetrics, only_the_controller_reports_rounds) {
  mirror_.complete_at_ms = -1;
  EXPECT_EQ(value("last_round_seconds"), 0);
  mirror_.runs_rounds = false;
  for (const char* name : {"last_round_seconds", "not_copied", "security_problems", "written_topics"})
    EXPECT_EQ(value(name), -1) << name;
}

TEST_F(MirrorMetrics, a_mirror_that_does_not_follow_reports_no_progress) {
  mirror_.source_error = "the old cluster is gone";
  for (const auto state : {client::MirrorState::not_started, client::MirrorState::paused}) {
    mirror_.state = state;
    EXPECT_EQ(samples(render({mirror_})), 1U);
  }
  mirror_.state = client::MirrorState::promoted;
  EXPECT_EQ(samples(render({mirror_})), 2U);
  EXPECT_EQ(value("written_topics"), 3);
  EXPECT_EQ(render({}), "");
  std::string text;
  write_mirror_metrics({}, {}, text);
  EXPECT_EQ(text, "");
}

TEST_F(MirrorMetrics, the_totals_include_the_topics_beyond_the_limit_of_the_node) {
  std::vector<std::string> names(kMirrorTopicSeriesMax + 5);
  topics_.clear();
  for (std::string& name : names) {
    name = std::to_string(topics_.size());
    topics_.push_back({.name = name, .lag_records = 2});
  }
  mirror_.topics = topics_;
  EXPECT_EQ(value("topics_left_out"), 5);
  EXPECT_EQ(value("lag_records"), 2 * std::ssize(names));
  client::MirrorReport other = mirror_;
  other.name = "other";
  EXPECT_EQ(samples(render({mirror_, other}), "esc_mirror_topic_lag_records"), names.size() - 5);
}

TEST_F(MirrorMetrics, totals_need_describe_on_all_topics_and_consumer_groups) {
  const auto visible = [&](const std::string& topic) {
    auth::Acl acl{auth::ResourceType::topic, auth::PatternType::literal, topic, "User:ann", "*",
                  auth::Operation::describe, auth::Permission::allow};
    const auth::Acl groups{auth::ResourceType::group, auth::PatternType::literal, "*", "User:ann", "*",
                           auth::Operation::describe, auth::Permission::allow};
    return visible_metrics(render({mirror_}), Permissions({"ann", "10.0.0.1"}, {}, {acl, groups}));
  };
  EXPECT_EQ(visible("*"), render({mirror_}));
  EXPECT_EQ(samples(visible("a")), 2U);
  EXPECT_EQ(samples(visible("a"), "esc_mirror_topic_lag"), 2U);
}

client::MirrorSummary summary_with_topics() {
  client::MirrorSummary summary;
  summary.state = client::MirrorState::following;
  summary.topics = {{"a", true, 2, 2, 10, 500, 0}, {"b", true, 2, 2}, {"c", true, 2, 0}, {"d", false, 1}};
  summary.partitions = 6;
  summary.unreported_partitions = 2;
  summary.lag_records = 10;
  summary.problems = {
      {"b", {0}, true, "lost", 1}, {"b", {1}, false, "down", 2}, {"d", {0}, false, "down", 2}};
  return summary;
}

TEST(MirrorJson, lag_is_null_unless_a_node_measures_it) {
  client::MirrorSummary summary = summary_with_topics();
  EXPECT_EQ(mirror_json({}, summary)["lag_records"], 10);
  EXPECT_TRUE(mirror_json({}, summary)["complete_at_ms"].is_null());
  summary.unreported_partitions = 6;
  EXPECT_TRUE(mirror_json({}, summary)["lag_records"].is_null());
  summary.unreported_partitions = 0;
  summary.state = client::MirrorState::paused;
  EXPECT_TRUE(mirror_json({}, summary)["lag_ms"].is_null());
  EXPECT_EQ(mirror_topic_rows(summary)[1].json()["state"], "paused");
}

TEST(MirrorJson, a_topic_has_the_state_of_its_worst_partition) {
  const auto rows = mirror_topic_rows(summary_with_topics());
  std::vector<std::string> states;
  for (const MirrorTopicRow& row : rows) states.push_back(row.json()["state"].get<std::string>());
  EXPECT_EQ(states, (std::vector<std::string>{"following", "stopped", "unreported", "promoted"}));
  EXPECT_EQ(rows[0].json()["lag_ms"], 500);
  EXPECT_TRUE(rows[2].json()["lag_records"].is_null());
}

TEST(MirrorJson, problems_of_ten_thousand_topics_stay_short) {
  client::MirrorSummary summary;
  for (int i = 0; i < 10'000; ++i) {
    for (const std::int32_t node : {1, 2})
      summary.problems.push_back({std::to_string(i), {node}, false, "down", node});
    summary.not_copied.push_back({"group", "\xff" + std::to_string(i), "it exists"});
    summary.written_topics.push_back(std::to_string(i));
  }
  summary.problems.push_back({"z", {0}, true, "lost", 1});
  Json json = mirror_json({}, summary);
  add_mirror_problems(json, summary);
  ASSERT_EQ(json["problems"].size(), 2U);
  EXPECT_EQ(json["problems"][0]["message"], "lost");
  EXPECT_EQ(json["problems"][1]["topic_count"], 10'000);
  EXPECT_EQ(json["problems"][1]["partition_count"], 20'000);
  EXPECT_EQ(json["counts"]["not_copied"], 10'000);
  EXPECT_EQ(json["not_copied"][0]["name"], "\\xff0");
  EXPECT_LT(json::text_of(json).size(), 16'000U);
}

}  // namespace
}  // namespace esc::monitor
