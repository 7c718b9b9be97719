#include "esc/catalog/splits.h"

#include <gtest/gtest.h>

#include "esc/catalog/validation.h"

namespace esc::catalog {
namespace {

// Three nodes with two Raft groups, whose replicas are all in sync.
class Splits : public testing::Test {
 protected:
  static constexpr RaftGroupId kParent{1};
  static constexpr RaftGroupId kChild{2};
  using Code = wire::ErrorCode;

  Splits() {
    const std::vector nodes{NodeId(1), NodeId(2), NodeId(3)};
    for (const NodeId node : nodes) {
      options_.nodes.push_back({.node = node});
      reports_[node] = {};
    }
    options_.groups = 2;
    reports_[NodeId(2)].led = {{.group = kParent, .term = Term(3), .in_sync = nodes}};
  }

  void apply(const CatalogCommand& command) { catalog_.apply(catalog_.applied().next(), encode(command)); }
  Code submit(CatalogRequest::Asked asked) {
    CatalogRequest request{.asked = std::move(asked)};
    ValidationContext context{.options = options_,
                              .file_options = options_,
                              .level = kFeatureLevelMin,
                              .groups_in_use = {kCatalogGroup, kParent},
                              .reports = [this] { return reports_; },
                              .prng = prng_};
    if (catalog_.groups().groups > 2) context.groups_in_use.push_back(kChild);
    if (const auto command = validate_request(context, catalog_, request)) apply(*command);
    message_ = request.outcome.message;
    return request.outcome.code;
  }
  void create(const std::string& topic, std::int32_t partitions) {
    ASSERT_EQ(submit(CreateTopic{.topic = topic, .partitions = partitions}), Code::none);
  }
  Code split(std::vector<std::string> topics = {}) {
    return submit(SplitRaftGroup{kParent, kChild, std::move(topics)});
  }
  std::ptrdiff_t count_in(std::string_view topic, RaftGroupId group) {
    return std::ranges::count(catalog_.find(topic)->partitions, group, &PartitionAssignment::group);
  }

  NodeOptions options_;
  Catalog catalog_;
  ClusterReports reports_;
  Prng prng_{1};
  std::string message_;
};

TEST_F(Splits, the_child_gets_half_of_each_topic_when_the_split_finishes) {
  create("__esctl_canary", 4);
  create("a", 8);
  create("b", 4);
  ASSERT_EQ(split(), Code::none);
  EXPECT_EQ(catalog_.groups(), (RaftGroupCount{.groups = 3, .later = 1}));
  EXPECT_EQ(count_in("a", kChild), 0);
  EXPECT_EQ(catalog_.groups_used(), kChild);
  apply(command::FinishSplit{kChild});
  EXPECT_EQ(catalog_.split(), nullptr);
  EXPECT_EQ(count_in("a", kChild), 2);
  EXPECT_EQ(count_in("b", kChild), 1);
  EXPECT_EQ(count_in("__esctl_canary", kChild), 0);
  EXPECT_EQ(catalog_.groups_used(), kChild.next());
}

TEST_F(Splits, named_topics_pass_as_a_whole) {
  create("a", 8);
  create("b", 4);
  EXPECT_EQ(split({"a", "typo"}), Code::invalid_request);
  EXPECT_TRUE(message_.contains("typo")) << message_;
  ASSERT_EQ(split({"a"}), Code::none);
  apply(command::FinishSplit{kChild});
  EXPECT_EQ(count_in("a", kChild), 4);
  EXPECT_EQ(count_in("b", kChild), 0);
}

TEST_F(Splits, a_split_needs_working_replicas) {
  EXPECT_EQ(submit(SplitRaftGroup{RaftGroupId(7), kChild}), Code::resource_not_found);
  EXPECT_EQ(submit(SplitRaftGroup{kCatalogGroup, kChild}), Code::not_enough_replicas);  // no leader
  reports_[NodeId(3)].data_disk = {.total_bytes = 4096 * kMiB, .free_bytes = 100 * kMiB};
  EXPECT_EQ(split(), Code::not_enough_replicas);
  EXPECT_TRUE(message_.starts_with("node 3 has less than")) << message_;
  reports_[NodeId(3)] = {};
  reports_[NodeId(2)].led[0].in_sync.pop_back();
  EXPECT_EQ(split(), Code::not_enough_replicas);
  EXPECT_EQ(catalog_.split(), nullptr);
}

TEST_F(Splits, a_repeated_request_does_not_split_twice) {
  ASSERT_EQ(split(), Code::none);
  EXPECT_EQ(split(), Code::none);
  apply(command::FinishSplit{kChild});
  EXPECT_EQ(split(), Code::duplicate_resource);
  EXPECT_EQ(catalog_.groups().groups, 3U);
}

TEST_F(Splits, a_split_that_the_catalog_has_lost_can_only_be_repeated) {
  reports_[NodeId(1)].led = {{.group = kChild, .term = Term(70'000), .parent = kCatalogGroup}};
  EXPECT_EQ(split(), Code::not_enough_replicas);
  EXPECT_TRUE(message_.contains("has lost Raft group 2")) << message_;
  reports_[NodeId(1)].led[0].parent = kParent;
  EXPECT_EQ(split(), Code::none);
}

TEST_F(Splits, only_the_child_may_move_and_it_gets_no_new_partition_meanwhile) {
  ASSERT_EQ(split(), Code::none);
  const std::vector nodes{NodeId(3), NodeId(2), NodeId(1)};
  EXPECT_EQ(submit(MoveReplicas{kParent, nodes}), Code::reassignment_in_progress);
  EXPECT_EQ(submit(RaiseRaftGroupCount{.groups = 4}), Code::reassignment_in_progress);
  EXPECT_EQ(submit(SplitRaftGroup{kParent, kChild.next()}), Code::reassignment_in_progress);
  EXPECT_EQ(submit(MoveReplicas{kChild, nodes}), Code::none);
  create("a", 6);
  EXPECT_EQ(count_in("a", kChild), 0);
}

TEST_F(Splits, only_the_newest_leader_of_the_child_finishes_the_split) {
  ASSERT_EQ(split(), Code::none);
  EXPECT_FALSE(finish_split(catalog_, reports_));
  reports_[NodeId(1)].led = {{.group = kChild, .term = Term(70'000), .origin_settled = true}};
  reports_[NodeId(3)].led = {{.group = kChild, .term = Term(70'001)}};
  EXPECT_FALSE(finish_split(catalog_, reports_));
  reports_[NodeId(3)].led[0].origin_settled = true;
  EXPECT_TRUE(finish_split(catalog_, reports_));
}

TEST_F(Splits, a_checkpoint_keeps_the_split_and_the_nodes_of_the_child) {
  create("a", 4);
  const std::vector nodes{NodeId(2), NodeId(1), NodeId(3)};
  apply(command::BeginMove{kParent, nodes, {}, {}});
  ASSERT_EQ(split(), Code::none);
  std::vector<std::byte> saved;
  catalog_.save(saved);
  catalog_ = {};
  ASSERT_TRUE(catalog_.load(saved));
  EXPECT_EQ(catalog_.placement(kChild)->nodes, (std::vector{NodeId(1), NodeId(3), NodeId(2)}));
  apply(command::FinishSplit{kChild});
  EXPECT_EQ(count_in("a", kChild), 1);
}

}  // namespace
}  // namespace esc::catalog
