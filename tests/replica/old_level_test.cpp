// A Raft group whose log and checkpoints have feature level 1 gets this release on all nodes.
#include "../../src/replica/log/checkpoint_format.h"
#include "cluster_world.h"

namespace esc::replica::test {
namespace {

struct OldGroup : ClusterWorld {
  explicit OldGroup(std::uint64_t seed) : ClusterWorld(3, seed) {
    for (const auto& each : nodes) each->options.level_max = kFeatureLevelFirst;
    boot_all();
    EXPECT_TRUE(run_until([&] { return whole(); }));
    create_partition(*this);
  }

  void write(int records) {
    for (int i = 0; i < records; ++i) append(*this, 8000);
    ASSERT_EQ(commit_one(*leader()), Errc::ok);
    end = leader()->group->find(kLogged)->high_watermark();
  }
  void stop_and_upgrade() {
    for (const auto& each : nodes) {
      if (each->running()) each->crash();
      each->options.level_max = kFeatureLevelMax;
    }
  }
  [[nodiscard]] bool is_migrated(const ClusterNode& node) const {
    return node.group->level() == kFeatureLevelMin && node.group->find(kLogged) != nullptr &&
           node.group->find(kLogged)->high_watermark() == end;
  }
  [[nodiscard]] bool all_migrated() const {
    return std::ranges::all_of(nodes,
                               [&](const auto& each) { return !each->running() || is_migrated(*each); });
  }

  Offset end;
};

FeatureLevel checkpoint_level(ClusterNode& node) {
  return read_checkpoint(*node.files, "/data/checkpoint").value().value_or(Checkpoint{.level = {}}).level;
}

TEST(OldLevel, a_majority_raises_it_before_it_serves_and_the_absent_node_follows) {
  OldGroup world(1);
  ASSERT_NO_FATAL_FAILURE(world.write(5));
  world.stop_and_upgrade();
  for (const std::uint32_t number : {1U, 2U}) world.boot(number);
  ASSERT_NE(world.wait_for_leader(), nullptr);
  EXPECT_EQ(world.leader()->group->level(), kFeatureLevelMin);
  ASSERT_NO_FATAL_FAILURE(world.write(1));
  world.boot(3);
  EXPECT_TRUE(world.run_until([&] { return world.all_migrated(); }));
}

TEST(OldLevel, a_node_without_a_majority_writes_no_checkpoint_and_can_be_rolled_back) {
  OldGroup world(2);
  ASSERT_NO_FATAL_FAILURE(world.write(5));
  world.run_for(kSecond);
  ClusterNode& node = world.node(1);
  node.crash();
  node.options.level_max = kFeatureLevelMax;
  world.boot(1);
  world.run_for(3 * kSecond);
  EXPECT_EQ(node.group->leader(), NodeId(0)) << "the other nodes run another release";
  node.group->begin_shutdown();
  ASSERT_TRUE(world.run_until([&] { return node.group->stopped(); }));
  EXPECT_EQ(node.group->stats().checkpoints, 0U);
  node.crash();
  node.options.level_max = kFeatureLevelFirst;
  world.boot(1);
  EXPECT_TRUE(world.run_until([&] { return node.group->leader() != NodeId(0); }));
}

// Only a full WAL causes the checkpoints from which the lagging node gets its snapshot.
TEST(OldLevel, a_majority_that_needs_a_snapshot_first_raises_it_too) {
  OldGroup world(3);
  ClusterNode& lagging = world.node(world.leader()->number % 3 + 1);
  lagging.crash();
  ASSERT_NO_FATAL_FAILURE(world.write(600));
  ClusterNode& leader = *world.leader();
  ASSERT_EQ(checkpoint_level(leader), kFeatureLevelFirst);
  world.stop_and_upgrade();
  world.boot(leader.number);
  world.boot(lagging.number);
  ASSERT_TRUE(world.run_until([&] { return checkpoint_level(lagging) != FeatureLevel(0); }, 60 * kSecond));
  EXPECT_EQ(checkpoint_level(lagging), kFeatureLevelFirst) << "the snapshot keeps its true level";
  ASSERT_TRUE(world.run_until([&] { return world.all_migrated(); }));
  EXPECT_TRUE(world.run_until([&] {
    return checkpoint_level(lagging) == kFeatureLevelMin && checkpoint_level(leader) == kFeatureLevelMin;
  }));
}

TEST(OldLevel, power_failures_around_the_level_entry_lose_nothing) {
  for (std::uint64_t seed = 1; seed <= 24; ++seed) {
    SCOPED_TRACE(seed);
    OldGroup world(seed);
    ASSERT_NO_FATAL_FAILURE(world.write(3));
    world.stop_and_upgrade();
    world.boot_all();
    ASSERT_TRUE(world.run_until([&] {
      return std::ranges::any_of(world.nodes,
                                 [](const auto& node) { return node->group->core().is_leader(); });
    }));
    world.run_for(static_cast<Nanos>(seed * seed) * 20 * kMicrosecond);
    world.stop_and_upgrade();
    for (const std::uint64_t step : {0U, 1U}) world.boot(static_cast<std::uint32_t>((seed + step) % 3 + 1));
    ASSERT_TRUE(world.run_until([&] { return world.leader() != nullptr && world.all_migrated(); }));
  }
}

}  // namespace
}  // namespace esc::replica::test
