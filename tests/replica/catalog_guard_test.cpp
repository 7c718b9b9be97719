// The fence in a Raft log, and the catalog that a replica needs in order to lead.
#include "cluster_world.h"

namespace esc::replica::test {
namespace {

struct CatalogFence : testing::Test {
  static constexpr Fence kFence{7};

  CatalogFence() {
    world.boot_all();
    EXPECT_TRUE(world.run_until([&] { return world.whole(); }));
    world.leader()->group->raise_level(kLevelOfFences);
    world.run_for(100 * kMillisecond);
  }

  // The first `informed` nodes report the fence.
  static CatalogState state(Fence fence, std::uint32_t informed, Nanos confirmed_at = 0) {
    CatalogState made{.fence = fence, .confirmed_at = confirmed_at};
    for (NodeId node(1); node.value() <= informed; ++node) made.nodes.push_back({.id = node, .fence = fence});
    return made;
  }
  void set_on_running_nodes(const CatalogState& wanted) {
    for (const auto& node : world.nodes) {
      if (node->running()) node->group->set_catalog_state(wanted);
    }
  }
  // Commits the fence. The leader then fails, and the others have a lower one.
  void lose_the_informed_leader() {
    set_on_running_nodes(state(Fence(3), 3));
    RaftGroup& leader = *world.leader()->group;
    leader.set_catalog_state(state(kFence, 2));
    ASSERT_TRUE(leader.propose_catalog_fence());
    world.run_for(100 * kMillisecond);
    world.leader()->crash();
    world.run_for(3 * kSecond);
    ASSERT_EQ(world.leader(), nullptr);
  }

  ClusterWorld world{3, 5};
};

TEST_F(CatalogFence, is_appended_once_when_a_majority_has_the_catalog) {
  RaftGroup& leader = *world.leader()->group;
  leader.set_catalog_state(state(kFence, 1));
  EXPECT_FALSE(leader.propose_catalog_fence());
  leader.set_catalog_state(state(kFence, 2));
  EXPECT_TRUE(leader.propose_catalog_fence());
  EXPECT_FALSE(leader.propose_catalog_fence());
  world.run_for(200 * kMillisecond);
  EXPECT_FALSE(leader.propose_catalog_fence());
  for (const auto& node : world.nodes) EXPECT_EQ(node->group->catalog_fence(), kFence);
}

TEST_F(CatalogFence, keeps_a_node_from_leading_until_its_catalog_has_reached_it) {
  lose_the_informed_leader();
  set_on_running_nodes(state(kFence, 3));
  EXPECT_NE(world.wait_for_leader(), nullptr);
}

TEST_F(CatalogFence, is_lowered_if_the_controller_confirms_an_older_catalog_afterward) {
  const Nanos before = world.clock.now();
  lose_the_informed_leader();
  set_on_running_nodes(state(Fence(3), 3, before));
  world.run_for(3 * kSecond);
  EXPECT_EQ(world.leader(), nullptr) << "that lease may predate the change";
  set_on_running_nodes(state(Fence(3), 3, world.clock.now()));
  ASSERT_NE(world.wait_for_leader(), nullptr);
  RaftGroup& leader = *world.leader()->group;
  EXPECT_TRUE(leader.propose_catalog_fence());
  EXPECT_TRUE(world.run_until([&] { return leader.catalog_fence() == Fence(3); }));
}

}  // namespace
}  // namespace esc::replica::test
