// Leadership goes to the node that was chosen for it, at once when somebody asks.
#include "cluster_world.h"

namespace esc::replica::test {
namespace {

struct PreferredLeader : testing::Test {
  PreferredLeader() { world.boot_all(); }

  void choose(NodeId node) {
    for (const auto& each : world.nodes) each->group->set_preferred_leader(node);
  }
  [[nodiscard]] bool leads(std::uint32_t number, Nanos limit) {
    return world.run_until([&] { return world.node(number).leading(); }, limit);
  }

  ClusterWorld world{3};
};

TEST_F(PreferredLeader, takes_over_when_it_is_chosen) {
  ASSERT_NE(world.wait_for_leader(), nullptr);
  for (const std::uint32_t number : {2, 3, 1, 3}) {
    choose(NodeId(number));
    EXPECT_EQ(world.node(1).group->preferred_leader(), NodeId(number));
    EXPECT_TRUE(leads(number, kSecond)) << number;
  }
}

TEST_F(PreferredLeader, takes_over_when_it_can) {
  ClusterNode* const leader = world.wait_for_leader();
  ASSERT_NE(leader, nullptr);
  const std::uint32_t other = leader->number % 3 + 1;
  world.cut_off(world.node(other));
  world.run_for(kSecond);
  choose(NodeId(other));
  world.run_for(kSecond);
  EXPECT_FALSE(world.node(other).leading());
  world.network.unblock_all();
  EXPECT_TRUE(leads(other, 2 * kSecond));
}

TEST_F(PreferredLeader, takes_over_again_when_it_is_asked_for) {
  ASSERT_NE(world.wait_for_leader(), nullptr);
  choose(NodeId(2));
  ASSERT_TRUE(leads(2, kSecond));
  world.node(2).group->begin_handover();
  ASSERT_TRUE(world.run_until([&] { return world.leader() != nullptr && !world.node(2).leading(); }));
  ClusterNode* const leader = world.leader();
  world.run_for(3 * kSecond);
  EXPECT_TRUE(leader->leading()) << "in these tests nobody hands over by himself";
  leader->group->hurry_balance();
  EXPECT_TRUE(leads(2, kSecond));
}

TEST_F(PreferredLeader, that_is_no_member_is_nobody) {
  ASSERT_NE(world.wait_for_leader(), nullptr);
  choose(NodeId(9));
  EXPECT_EQ(world.node(1).group->preferred_leader(), NodeId(1)) << "group 0 begins with the first";
}

TEST(CatalogOfALeader, is_current_before_it_serves_anybody) {
  ClusterWorld world(3, 5);
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  const std::uint32_t first = world.leader()->number;
  ClusterNode& old = world.node(first % 3 + 1);
  ClusterNode& current = world.node(old.number % 3 + 1);
  old.group->set_catalog_state({.current = false});
  world.node(first).crash();
  EXPECT_EQ(world.wait_for_leader(), &current) << "the one that knows the topics is elected first";
  world.boot(first);
  world.node(first).group->set_catalog_state({.current = false});
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  current.crash();
  world.run_for(5 * kSecond);
  EXPECT_EQ(world.leader(), nullptr);
  const auto elected = std::ranges::find_if(
      world.nodes, [](const auto& node) { return node->running() && node->group->core().is_leader(); });
  ASSERT_NE(elected, world.nodes.end())
      << "when there is nobody else it may wait for its catalog as the leader";
  (*elected)->group->set_catalog_state({});
  EXPECT_EQ(world.leader(), elected->get());
}

}  // namespace
}  // namespace esc::replica::test
