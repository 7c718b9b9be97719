#include "esc/shard/raft_group_placement.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "esc/catalog/raft_group_sizing.h"

namespace esc::shard {
namespace {

TEST(RaftGroupPlacement, a_new_cluster_has_a_multiple_of_its_nodes_if_it_has_more_than_three_cores) {
  EXPECT_EQ(catalog::raft_groups_for(3, 1, 3), 3U);
  EXPECT_EQ(catalog::raft_groups_for(3, 3, 5), 3U);
  EXPECT_EQ(catalog::raft_groups_for(3, 4, 3), 6U);
  EXPECT_EQ(catalog::raft_groups_for(3, 8, 3), 9U);
  EXPECT_EQ(catalog::raft_groups_for(3, 64, 3), 12U);
  EXPECT_EQ(catalog::raft_groups_for(3, 28, 5), 15U);
}

// Expects that no core is idle while another has two replicas, and that no core has two leaders.
void expect_spread(const RaftGroupPlacement& placement, std::uint32_t cores, LeaderShare share) {
  EXPECT_EQ(placement.core_of(RaftGroupId(0)), CoreId(0));
  for (CoreId core(0); core.value() < cores; ++core) {
    const std::vector<RaftGroupId> groups = placement.groups_of(core);
    EXPECT_EQ(groups.empty(), core.value() >= placement.size());
    EXPECT_LE(
        std::ranges::count(groups, share.rank, [&](RaftGroupId id) { return id.value() % share.nodes; }), 1);
  }
}

TEST(RaftGroupPlacement, leaders_get_different_cores_after_growth_and_after_a_restart) {
  for (const std::uint32_t nodes : {3U, 5U}) {
    for (const std::uint32_t cores : {3U, 4U, 6U, 8U, 9U, 14U, 28U, 64U}) {
      for (std::uint32_t rank = 0; rank < nodes; ++rank) {
        SCOPED_TRACE(testing::Message() << cores << " cores, node " << rank << " of " << nodes);
        const LeaderShare share{.rank = rank, .nodes = nodes};
        RaftGroupPlacement grown(cores);
        RaftGroupPlacement restarted(cores);
        grown.extend(3, share);
        for (RaftGroupPlacement* const placement : {&grown, &restarted}) {
          placement->extend(std::max(catalog::raft_groups_for(3, cores, nodes), 9U), share);
          expect_spread(*placement, cores, share);
        }
        EXPECT_EQ(grown.core_of(RaftGroupId(2)), CoreId(2)) << "an open replica keeps its core";
      }
    }
  }
}

TEST(RaftGroupPlacement, two_followers_share_a_core_before_a_leader_does) {
  for (std::uint32_t rank = 0; rank < 3; ++rank) {
    RaftGroupPlacement placement(8);
    for (const std::uint32_t groups : {3U, 9U}) placement.extend(groups, {.rank = rank, .nodes = 3});
    for (std::uint32_t led = rank; led < 9; led += 3)
      EXPECT_EQ(placement.groups_of(placement.core_of(RaftGroupId(led))).size(), 1U) << led;
  }
}

}  // namespace
}  // namespace esc::shard
