#include "esc/catalog/placement.h"

#include <gtest/gtest.h>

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
  EXPECT_EQ(groups_in_use(options, [](RaftGroupId id) { return id == RaftGroupId(2); }),
            (std::vector{RaftGroupId(0), RaftGroupId(2)}));
}

}  // namespace
}  // namespace esc::catalog
