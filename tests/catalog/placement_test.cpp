#include "esc/catalog/placement.h"

#include <gtest/gtest.h>

#include "esc/wire/api/node_status.h"

namespace esc::catalog {
namespace {

std::vector<std::uint32_t> replica_ids(const Catalog& catalog, std::span<const NodeRecord> nodes,
                                       std::uint32_t group) {
  std::vector<std::uint32_t> ids;
  for (const NodeId node : replicas_of(catalog, nodes, RaftGroupId(group))) ids.push_back(node.value());
  return ids;
}

TEST(Placement, rotates_the_preferred_leaders_over_the_nodes_that_stay) {
  const std::vector<NodeRecord> nodes = {
      {.node = NodeId(1), .leaving = true}, {.node = NodeId(2)}, {.node = NodeId(5)}};
  Catalog catalog;
  EXPECT_EQ(replica_ids(catalog, nodes, 0), (std::vector<std::uint32_t>{2, 5, 1}));
  EXPECT_EQ(replica_ids(catalog, nodes, 3), (std::vector<std::uint32_t>{5, 2, 1}));
  catalog.apply(
      Index(1),
      encode(command::SetLeaderPreference{{.group = RaftGroupId(0), .nodes = {NodeId(9), NodeId(5)}}}));
  EXPECT_EQ(replica_ids(catalog, nodes, 0), (std::vector<std::uint32_t>{5, 2, 1}))
      << "node 9 has been removed";
}

TEST(Placement, prefers_the_catalogs_nodes_to_those_of_the_file) {
  Catalog catalog;
  NodeOptions options;
  options.node = NodeId(7);
  EXPECT_EQ(nodes_of(catalog, options).nodes, std::vector<NodeRecord>{{.node = NodeId(7)}});
  options.nodes = {{.node = NodeId(7)}, {.node = NodeId(8)}};
  EXPECT_EQ(nodes_of(catalog, options).nodes, options.nodes);
  const NodeList changed{.nodes = {{.node = NodeId(8)}}, .removed = {NodeId(7)}};
  catalog.apply(Index(1), encode(command::SetNodes{changed}));
  EXPECT_EQ(nodes_of(catalog, options), changed);
}

TEST(Placement, uses_an_added_raft_group_only_after_its_first_election) {
  NodeOptions options;
  options.groups = 3;
  options.later_groups = 2;
  EXPECT_EQ(groups_in_use(Catalog(), options, [](RaftGroupId id) { return id == RaftGroupId(2); }),
            (std::vector{RaftGroupId(0), RaftGroupId(2)}));
}

// Otherwise, a controller that has just restarted would create all partitions in the initial Raft groups.
TEST(Placement, uses_the_raft_groups_of_the_catalog_before_their_leaders_are_known) {
  NodeOptions options;
  options.groups = 6;
  options.later_groups = 5;
  Catalog catalog;
  const auto apply = [&](const auto& command) { catalog.apply(catalog.applied().next(), encode(command)); };
  const auto create = [&](std::string_view name, std::uint8_t group) {
    Topic topic{.name = std::string(name), .partitions = {{PartitionId(group), RaftGroupId(group)}}};
    topic.id[0] = std::byte{group};
    apply(command::CreateTopic{topic});
  };
  const auto in_use = [&] { return groups_in_use(catalog, options, [](RaftGroupId) { return false; }); };
  create("orders", 1);
  create(wire::kCanaryTopic, 2);
  apply(command::BeginMove{.group = RaftGroupId(3), .nodes = {NodeId(1)}, .former = {}, .holders = {}});
  apply(command::BeginSplit{{RaftGroupId(1), RaftGroupId(5), {}}, {.groups = 6, .later = 5}});
  EXPECT_EQ(in_use(), (std::vector{RaftGroupId(0), RaftGroupId(1), RaftGroupId(2), RaftGroupId(3)}));
  apply(command::FinishSplit{RaftGroupId(5)});
  EXPECT_EQ(in_use().back(), RaftGroupId(5));
}

}  // namespace
}  // namespace esc::catalog
