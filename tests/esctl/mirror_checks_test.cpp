#include "mirror_checks.h"

#include <gtest/gtest.h>

#include <vector>

namespace esc::esctl {
namespace {

using ReportedItem = wire::MirrorProgressResponse::Item;
using ReportedTopic = wire::MirrorProgressResponse::Topic;
using MirrorTexts = std::vector<std::string>;

class MirrorChecks : public testing::Test {
 protected:
  // Returns each obstacle as "KIND NAME".
  MirrorTexts obstacles(const std::vector<ReportedItem>& first, const std::vector<ReportedItem>& second,
                        const MirrorSelection& selection = {{"*"}, {"*"}}) const {
    MirrorTexts texts;
    for (const auto& each : promotion_obstacles(mirror_, selection, {.finished = true, .items = first},
                                                {.finished = true, .items = second}))
      texts.push_back(each.kind + " " + each.name);
    return texts;
  }

  std::vector<wire::DescribeMirrorsResponse::Topic> topics_{
      {.name = "a", .partition_count = 3, .follows = true},
      {.name = "b", .partition_count = 2, .follows = true},
      {.name = "promoted", .partition_count = 4}};
  DescribedMirror mirror_{.definition = {.name = "m", .cluster_id = "source"}, .topics = topics_};
  std::vector<ReportedItem> items_{{.name = "a", .fingerprint = 1},
                                   {.name = "b", .fingerprint = 2},
                                   {.is_group = true, .name = "a", .fingerprint = 3}};
};

TEST_F(MirrorChecks, a_mirror_is_promoted_only_if_it_excludes_all_topics_and_groups) {
  const std::vector<wire::String> all{"x", "*"};
  EXPECT_EQ(mirror_state({}), MirrorState::not_started);
  EXPECT_EQ(mirror_state({.cluster_id = "c", .excluded_topics = all}), MirrorState::following);
  EXPECT_EQ(mirror_state({.cluster_id = "c", .excluded_groups = all, .paused = true}), MirrorState::paused);
  EXPECT_EQ(mirror_state({.cluster_id = "c", .excluded_topics = all, .excluded_groups = all, .paused = true}),
            MirrorState::promoted);
}

TEST_F(MirrorChecks, a_change_between_the_rounds_is_an_obstacle_if_it_is_selected) {
  EXPECT_EQ(obstacles(items_, items_), MirrorTexts{});
  auto changed = items_;
  changed[2].fingerprint = 4;
  EXPECT_EQ(obstacles(items_, changed), MirrorTexts{"group a"});
  EXPECT_EQ(obstacles(items_, changed, {.topics = {"a"}}), MirrorTexts{});
  changed = items_;
  changed.push_back({.name = "c"});
  EXPECT_EQ(obstacles(items_, changed), MirrorTexts{"topic c"});
  EXPECT_EQ(obstacles(changed, items_), MirrorTexts{"topic c"});
}

TEST_F(MirrorChecks, an_obstacle_in_either_round_counts) {
  auto open = items_;
  open[1].obstacle = "a transaction is open";
  EXPECT_EQ(obstacles(open, items_), MirrorTexts{"topic b"});
  EXPECT_EQ(obstacles(items_, open), MirrorTexts{"topic b"});
}

TEST_F(MirrorChecks, unlisted_topics_and_patterns_without_a_match_are_obstacles) {
  EXPECT_EQ(obstacles({}, {}), (MirrorTexts{"topic a", "topic b"}));
  EXPECT_EQ(obstacles(items_, items_, {{"a*", "promoted"}, {"b"}}),
            (MirrorTexts{"topic promoted", "group b"}));
}

TEST_F(MirrorChecks, a_clean_promotion_needs_a_running_mirror_and_finished_rounds) {
  const auto held = promotion_obstacles(mirror_, {}, {.finished = true}, {.held_by = "a-0 lags"});
  EXPECT_EQ(held, (std::vector<MirrorObstacle>{{"mirror", "m", "the round did not finish: a-0 lags"}}));
  const std::vector<wire::MirrorProgressResponse::Item> items{
      {.is_group = true, .name = "g", .obstacle = "busy"}};
  EXPECT_EQ(promotion_obstacles(mirror_, {.groups = {"*"}}, {.items = items}, {}).back(),
            (MirrorObstacle{"group", "g", "busy"}));
  mirror_.definition.paused = true;
  EXPECT_EQ(obstacles(items_, items_), MirrorTexts{"mirror m"});
  mirror_.definition = {.name = "m"};
  EXPECT_EQ(obstacles(items_, items_), MirrorTexts{"mirror m"});
}

TEST_F(MirrorChecks, the_summary_merges_the_reports_of_all_nodes) {
  const std::vector<ReportedTopic> on_first{{"a", 2, 10, 500, 1}, {"promoted", 4, 99, 9000, 0}};
  const std::vector<ReportedTopic> on_second{
      {"a", 2, 5, 700, 0}, {"b", 1, 1, 20, 2}, {"deleted", 1, 99, 0, 0}};
  items_[0].obstacle = "it has members";
  items_[1].needs_operator = true;
  const std::vector<wire::String> security{"user x"};
  const std::vector<wire::String> written{"promoted"};
  const MirrorReport first{.topics = on_first,
                           .runs_rounds = true,
                           .complete_at_ms = 7,
                           .round = {.held_by = "lag", .items = items_},
                           .security_problems = security,
                           .written_topics = written};
  const MirrorReport second{.source_error = "denied", .topics = on_second, .runs_rounds = true};
  const std::vector<NodeMirrorReport> nodes{{1, "", &first}, {2, "", &second}, {3, "down"}, {4}};
  const MirrorSummary summary = summarize_mirror(mirror_, nodes);
  EXPECT_EQ(summary.lag_records, 16);
  EXPECT_EQ(summary.lag_ms, 700);
  EXPECT_EQ(summary.missed, 3);
  EXPECT_EQ(summary.partitions, 5);
  EXPECT_EQ(summary.unreported_partitions, 1);  // a partition that two nodes report does not hide it
  EXPECT_EQ(summary.complete_at_ms, 7);
  EXPECT_EQ(summary.round_held_by, "lag");
  EXPECT_EQ(summary.not_copied.size(), 1U);
  EXPECT_EQ(summary.security_problems, MirrorTexts{"user x"});
  EXPECT_EQ(summary.written_topics, MirrorTexts{"promoted"});
  EXPECT_EQ(summary.source_errors.at(0).node, 2);
  EXPECT_EQ(summary.unreachable_nodes.size(), 1U);
  EXPECT_EQ(default_promotion_gap(summary, {"*"}), 10'000'015);
  EXPECT_EQ(default_promotion_gap(summary, {"b"}), 10'000'001);
  mirror_.definition.paused = true;
  EXPECT_EQ(summarize_mirror(mirror_, {}).unreported_partitions, 0);
}

TEST_F(MirrorChecks, a_mirror_starts_only_if_all_nodes_reach_the_same_source) {
  MirrorReport controller{.source_cluster_id = "x", .runs_rounds = true};
  MirrorReport other;
  std::vector<NodeMirrorReport> nodes{{1, "", &controller}, {2, "", &other}};
  // Returns the number of errors, or -1 if the result is not final.
  const auto errors = [&](bool waits_for_nodes = true) {
    const SourceCheck check = check_mirror_source(nodes, waits_for_nodes);
    return check.is_final ? std::ssize(check.errors) : -1;
  };
  EXPECT_EQ(errors(), -1);
  other.source_cluster_id = "x";
  EXPECT_EQ(errors(), -1);
  controller.round.finished = true;
  EXPECT_EQ(errors(), 0);
  other.source_cluster_id = "y";
  EXPECT_EQ(errors(), 2);
  other.source_error = "denied";
  EXPECT_EQ(errors(), 1);
  nodes[1] = {2, "down"};
  EXPECT_EQ(errors(), -1);
  EXPECT_EQ(errors(false), 1);
}

using RecordDigests = std::vector<RecordDigest>;

RecordDigest keyed_digest(std::int64_t offset, std::optional<std::uint64_t> key,
                          std::optional<std::uint64_t> value = 1) {
  return {.offset = offset, .key = key, .value = value};
}

// Compares the offsets below 10 as `mirror verify` does. Returns the first differing offset, or -1.
std::int64_t first_differing_offset(const RecordDigests& source, const RecordDigests& copy, bool compacted) {
  constexpr std::int64_t kComparedEnd = 10;
  PartitionComparison comparison(kComparedEnd, compacted);
  const auto read = [&](MirrorSide side, std::int64_t count) {
    const std::int64_t first = comparison.position(side);
    for (const RecordDigest& record : side == MirrorSide::source ? source : copy) {
      if (record.offset >= first && record.offset < first + count) comparison.add(side, record);
    }
    comparison.advance(side, first + count);
  };
  while (!comparison.finished()) read(comparison.behind(), comparison.behind() == MirrorSide::source ? 5 : 2);
  for (const MirrorSide side : {MirrorSide::source, MirrorSide::copy}) {
    if (comparison.needs_later_records()) read(side, 100);
  }
  const auto difference = comparison.difference();
  return difference ? difference->offset : -1;
}

TEST(MirrorComparison, every_field_and_every_offset_must_be_equal) {
  const RecordDigests source{keyed_digest(0, 1), keyed_digest(4, 1), keyed_digest(9, 2)};
  EXPECT_EQ(first_differing_offset(source, source, false), -1);
  EXPECT_EQ(first_differing_offset(source, {source[0], source[2]}, false), 4);
  EXPECT_EQ(first_differing_offset({source[0], source[1]}, source, false), 9);
  RecordDigests changes(4, source[1]);
  changes[0].timestamp = 5;
  changes[1].key.reset();
  changes[2].value = 2;
  changes[3].headers = 3;
  for (const RecordDigest& changed : changes) {
    for (const bool compacted : {false, true})
      EXPECT_EQ(first_differing_offset(source, {source[0], changed, source[2]}, compacted), 4);
  }
}

TEST(MirrorComparison, a_null_field_differs_from_an_empty_one) {
  EXPECT_NE(digest_record(0, 0, {.value = ByteView()}).value, digest_record(0, 0, {}).value);
}

TEST(MirrorComparison, independent_compaction_is_no_difference) {
  const RecordDigests full{keyed_digest(0, 1),
                           keyed_digest(1, 2),
                           keyed_digest(2, std::nullopt),
                           keyed_digest(3, 1),
                           keyed_digest(4, 2, std::nullopt),
                           keyed_digest(5, 3)};
  const RecordDigests cleaned{keyed_digest(3, 1), keyed_digest(12, 3)};
  EXPECT_EQ(first_differing_offset(full, cleaned, true), -1);
  EXPECT_EQ(first_differing_offset(cleaned, full, true), -1);
}

TEST(MirrorComparison, a_lost_update_or_tombstone_is_a_difference) {
  const RecordDigests copy{keyed_digest(1, 1), keyed_digest(2, 2)};
  EXPECT_EQ(first_differing_offset({copy[0], copy[1], keyed_digest(7, 1), keyed_digest(8, 3)}, copy, true),
            7);
  EXPECT_EQ(first_differing_offset({copy[0], copy[1], keyed_digest(7, 2, std::nullopt)}, copy, true), 2);
  EXPECT_EQ(first_differing_offset({copy[1], keyed_digest(11, 5)}, copy, true), 1);
}

}  // namespace
}  // namespace esc::esctl
