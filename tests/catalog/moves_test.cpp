#include "esc/catalog/moves.h"

#include <gtest/gtest.h>

#include "esc/catalog/placement.h"
#include "esc/catalog/validation.h"

namespace esc::catalog {
namespace {

using wire::ErrorCode;
using Ids = std::initializer_list<std::uint32_t>;

class Moves : public testing::Test {
 protected:
  static constexpr RaftGroupId kMoved{1};

  Moves() {
    for (const NodeId node : ids({1, 2, 3, 4, 5})) options_.nodes.push_back({.node = node});
    options_.node = NodeId(1);
    options_.groups = 2;
  }

  static std::vector<NodeId> ids(Ids numbers) {
    std::vector<NodeId> nodes;
    for (const std::uint32_t number : numbers) nodes.emplace_back(number);
    return nodes;
  }
  void apply(const CatalogCommand& command) { catalog_.apply(catalog_.applied().next(), encode(command)); }
  ErrorCode submit(CatalogRequest::Asked asked) {
    CatalogRequest request{.asked = std::move(asked)};
    const ValidationContext context{.options = options_,
                                    .file_options = options_,
                                    .level = kFeatureLevelMin,
                                    .groups_in_use = {kCatalogGroup, kMoved},
                                    .prng = prng_};
    if (const auto command = validate_request(context, catalog_, request)) apply(*command);
    return request.outcome.code;
  }
  ErrorCode move(Ids nodes) { return submit(MoveReplicas{kMoved, ids(nodes)}); }
  // Returns the report of a leader that has the whole catalog.
  ClusterReports led_by(Ids voters, std::uint64_t term = 3) {
    LedGroup led{.group = kMoved,
                 .term = Term(term),
                 .configuration_index = Index(40),
                 .catalog_index = catalog_.applied()};
    for (const std::uint32_t voter : voters) led.members.push_back({NodeId(voter), 100 + voter, true});
    return {{NodeId(*voters.begin()), {.led = {led}}}};
  }
  bool ends(const ClusterReports& reports) {
    const auto command = settle_members(catalog_, options_, reports);
    if (command) apply(*command);
    return command.has_value();
  }
  std::vector<NodeId> replicas() { return replicas_of(catalog_, options_.nodes, kMoved); }

  NodeOptions options_;
  Catalog catalog_;
  Prng prng_{1};
};

TEST_F(Moves, invalid_requests_change_nothing) {
  for (const Ids nodes : {Ids{1, 2}, Ids{1, 2, 9}, Ids{1, 2, 2}})
    EXPECT_EQ(move(nodes), ErrorCode::invalid_replica_assignment);
  EXPECT_EQ(submit(MoveReplicas{RaftGroupId(2), ids({1, 2, 3})}), ErrorCode::resource_not_found);
  EXPECT_EQ(move({}), ErrorCode::none) << "the Raft group is on all nodes already";
  EXPECT_TRUE(catalog_.placements().empty());
}

TEST_F(Moves, the_replica_list_has_the_former_nodes_until_the_move_ends) {
  ASSERT_EQ(move({5, 3, 4}), ErrorCode::none);
  EXPECT_EQ(replicas(), ids({5, 3, 4, 2, 1}));
  ASSERT_TRUE(ends(led_by({3, 4, 5})));
  EXPECT_EQ(replicas(), ids({5, 3, 4}));
  EXPECT_EQ(catalog_.placement(kMoved)->settled, (SettledMembers{Term(3), Index(40), {103, 104, 105}}));
  EXPECT_FALSE(ends(led_by({3, 4, 5})));
}

TEST_F(Moves, only_a_current_report_of_exactly_the_placed_voters_ends_a_move) {
  const ClusterReports outdated = led_by({3, 4, 5});
  ASSERT_EQ(move({3, 4, 5}), ErrorCode::none);
  EXPECT_FALSE(ends(outdated));
  EXPECT_FALSE(ends({}));
  EXPECT_FALSE(ends(led_by({2, 3, 4, 5})));
  ClusterReports with_learner = led_by({3, 4, 5});
  with_learner.begin()->second.led[0].members.back().voter = false;
  EXPECT_FALSE(ends(with_learner));
  ClusterReports with_deposed = led_by({3, 4, 5});
  with_deposed.merge(led_by({1, 2, 3}, 4));
  EXPECT_FALSE(ends(with_deposed));
}

TEST_F(Moves, an_eighth_node_needs_a_placement_for_every_raft_group) {
  for (const NodeId node : ids({6, 7})) options_.nodes.push_back({.node = node});
  EXPECT_TRUE(addition_problem(catalog_, options_).contains("Raft group 0 is on all nodes"));
  ASSERT_EQ(submit(MoveReplicas{kCatalogGroup, ids({1, 2, 3})}), ErrorCode::none);
  EXPECT_TRUE(addition_problem(catalog_, options_).contains("Raft group 1 is on all nodes"));
  ASSERT_EQ(move({4, 5, 6}), ErrorCode::none);
  for (NodeId node(8); node <= NodeId(64); ++node) {
    ASSERT_EQ(addition_problem(catalog_, options_), "");
    options_.nodes.push_back({.node = node});
  }
  EXPECT_EQ(addition_problem(catalog_, options_), "the cluster already has 64 nodes, which is the maximum");
  EXPECT_EQ(move({}), ErrorCode::invalid_replica_assignment);
  EXPECT_EQ(move({1, 2, 3, 4, 5, 6, 7, 8}), ErrorCode::invalid_replica_assignment);
  EXPECT_EQ(submit(RaiseRaftGroupCount{.groups = 3}), ErrorCode::invalid_request);
}

TEST_F(Moves, a_new_topic_uses_the_largest_raft_groups_if_none_has_enough_replicas) {
  ASSERT_EQ(submit(MoveReplicas{kCatalogGroup, ids({1, 2, 3})}), ErrorCode::none);
  ASSERT_EQ(move({2, 3, 4, 5}), ErrorCode::none);
  EXPECT_EQ(submit(CreateTopic{.topic = "five", .partitions = 1, .replication_factor = 5}),
            ErrorCode::invalid_replication_factor);
  options_.topic_defaults.min_insync_replicas = 5;
  ASSERT_EQ(submit(CreateTopic{.topic = "strict", .partitions = 2, .replication_factor = -1}),
            ErrorCode::none);
  for (const PartitionAssignment& partition : catalog_.find(std::string_view("strict"))->partitions)
    EXPECT_EQ(partition.group, kMoved);
}

TEST_F(Moves, the_end_of_a_redirected_move_is_ignored) {
  ASSERT_EQ(move({3, 4, 5}), ErrorCode::none);
  const auto late = settle_members(catalog_, options_, led_by({3, 4, 5}));
  ASSERT_EQ(move({1, 2, 3}), ErrorCode::none);
  apply(late.value());
  EXPECT_EQ(catalog_.placement(kMoved)->former, ids({2, 3, 4, 5, 1}));
}

TEST_F(Moves, a_cancelled_move_keeps_its_targets_until_it_ends) {
  ASSERT_EQ(move({1, 2, 3}), ErrorCode::none);
  ASSERT_TRUE(ends(led_by({1, 2, 3})));
  ASSERT_EQ(move({3, 4, 5}), ErrorCode::none);
  ASSERT_EQ(move({1, 2, 3}), ErrorCode::none);
  EXPECT_EQ(replicas(), ids({1, 2, 3, 4, 5}));
  EXPECT_TRUE(removal_problem(catalog_, NodeId(4)).contains("is being moved"));
}

TEST_F(Moves, a_replica_that_is_not_a_member_renews_the_settled_members_during_a_move) {
  ASSERT_EQ(move({1, 4, 5}), ErrorCode::none);
  ClusterReports reports = led_by({3, 4, 5});
  reports[NodeId(1)].replicas = {{.group = kMoved, .incarnation = 101}};
  apply(settle_members(catalog_, options_, reports).value());
  EXPECT_TRUE(catalog_.placement(kMoved)->moving());
  EXPECT_EQ(catalog_.placement(kMoved)->settled.incarnations, (std::vector<std::uint64_t>{103, 104, 105}));
  EXPECT_FALSE(settle_members(catalog_, options_, reports));
}

TEST_F(Moves, a_node_can_be_removed_after_its_raft_groups_have_left_it) {
  ASSERT_EQ(move({3, 4, 5}), ErrorCode::none);
  EXPECT_TRUE(removal_problem(catalog_, NodeId(3)).contains("first move it"));
  EXPECT_TRUE(removal_problem(catalog_, NodeId(1)).contains("is being moved"));
  const ClusterReports outdated = led_by({3, 4, 5});
  ASSERT_TRUE(ends(outdated));
  EXPECT_EQ(removal_problem(catalog_, NodeId(1)), "");
  const auto omitted = [&](const ClusterReports& reports) {
    return leader_omits(reports, kMoved, NodeId(1), catalog_.applied());
  };
  EXPECT_TRUE(omitted(led_by({3, 4, 5})));
  EXPECT_FALSE(omitted(outdated));
  EXPECT_FALSE(omitted(led_by({1, 3, 4})));
  EXPECT_FALSE(omitted({}));
}

TEST_F(Moves, topics_keep_the_replicas_that_they_require) {
  ASSERT_EQ(
      submit(CreateTopic{.topic = "strict", .partitions = 2, .settings = {{"min.insync.replicas", "4"}}}),
      ErrorCode::none);
  EXPECT_EQ(move({1, 2, 3}), ErrorCode::invalid_replica_assignment);
  ASSERT_EQ(move({1, 2, 3, 4}), ErrorCode::none);
  ASSERT_EQ(submit(CreateTopic{.topic = "wide", .partitions = 2, .replication_factor = 5}), ErrorCode::none);
  for (const PartitionAssignment& partition : catalog_.find("wide")->partitions)
    EXPECT_EQ(partition.group, kCatalogGroup);
}

TEST_F(Moves, placements_survive_a_checkpoint) {
  ASSERT_EQ(move({3, 4, 5}), ErrorCode::none);
  ASSERT_TRUE(ends(led_by({3, 4, 5})));
  ASSERT_EQ(move({1, 4, 5}), ErrorCode::none);
  std::vector<std::byte> state;
  catalog_.save(state);
  Catalog loaded;
  ASSERT_TRUE(loaded.load(state));
  EXPECT_EQ(loaded.placements(), catalog_.placements());
}

}  // namespace
}  // namespace esc::catalog
