// Record batches that are longer than a log frame: 32 KiB in these worlds, 1.25 MiB in service.
#include "cluster_world.h"
#include "group_world.h"

namespace esc::replica::test {
namespace {

constexpr PartitionId kOne{1};
constexpr std::size_t kLongBytes = 300 * kKiB;
constexpr std::size_t kSeveralPartsBytes = 1300 * kKiB;  // between nodes

void open_at_newest_level(World& world) {
  world.read_bytes = 2 * kLongBytes;
  ASSERT_NO_FATAL_FAILURE(world.open_and_lead());
  world.group->raise_level(kFeatureLevelMax);
  ASSERT_TRUE(world.turn_until([&] { return world.group->level() == kFeatureLevelMax; }));
  ASSERT_NO_FATAL_FAILURE(world.create(kOne));
}

TEST(LongEntries, are_stored_between_others_and_survive_crashes) {
  World world(1);
  ASSERT_NO_FATAL_FAILURE(open_at_newest_level(world));
  for (int life = 0; life < 4; ++life) {
    for (int i = 0; i < 12; ++i) {
      world.append_eventually(kOne, 1, i % 3 == 0 ? kLongBytes : 500);
      if (i == 6) {
        ASSERT_TRUE(world.turn_until([&] { return world.all_acknowledged(); }));
      }
    }
    world.close(life % 2 == 0 ? sim::CrashKind::process : sim::CrashKind::power);
    if (life % 2 == 1) world.fs.crash(sim::CrashKind::power);
    ASSERT_NO_FATAL_FAILURE(world.open_and_lead());
    ASSERT_NO_FATAL_FAILURE(world.check_recovered());
  }
  EXPECT_TRUE(world.failures.empty());
}

TEST(LongEntries, give_their_memory_back_when_they_are_in_the_files) {
  World world(2);
  ASSERT_NO_FATAL_FAILURE(open_at_newest_level(world));
  world.append_eventually(kOne, 1, kLongBytes);
  EXPECT_GT(world.group->ring().apart_bytes(), kLongBytes);
  ASSERT_TRUE(world.turn_until([&] { return world.all_acknowledged(); }));
  world.turn_for(100 * kMillisecond);
  EXPECT_EQ(world.group->ring().apart_bytes(), 0U);
  ASSERT_NO_FATAL_FAILURE(world.check_contents(kOne));
}

TEST(LongEntries, wait_for_each_other_and_not_for_ever) {
  World world(3);
  ASSERT_NO_FATAL_FAILURE(open_at_newest_level(world));
  EXPECT_EQ(world.append(kOne, 1, kLongBytes), Errc::ok);
  EXPECT_EQ(world.append(kOne, 1, kLongBytes), Errc::ok);
  EXPECT_EQ(world.append(kOne, 1, kLongBytes), Errc::busy);
  world.append_eventually(kOne, 1, kLongBytes);
}

TEST(LongEntries, a_node_starts_with_smaller_frames_than_its_log_has) {
  World world(5);
  ASSERT_NO_FATAL_FAILURE(world.open_and_lead());
  ASSERT_NO_FATAL_FAILURE(world.create(kOne));
  for (int i = 0; i < 12; ++i) ASSERT_EQ(world.append(kOne, 1, 20'000), Errc::ok);
  ASSERT_TRUE(world.turn_until([&] { return world.all_acknowledged(); }));
  world.close(sim::CrashKind::process);
  world.options.frame_bytes_max = 8 * kKiB;
  world.options.ring_memory = world.options.ring_memory.first(32 * kKiB);
  ASSERT_NO_FATAL_FAILURE(world.open_and_lead());
  ASSERT_NO_FATAL_FAILURE(world.check_recovered());
  EXPECT_EQ(world.append(kOne, 1, 500), Errc::ok);
  ASSERT_TRUE(world.turn_until([&] { return world.all_acknowledged(); }));
}

// --- of three nodes ---------------------------------------------------------------------------------------

void boot_at_newest_level(ClusterWorld& world) {
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  ASSERT_TRUE(world.run_until([&] {
    if (ClusterNode* const leader = world.leader()) leader->group->raise_level(kFeatureLevelMax);
    return std::ranges::all_of(world.nodes,
                               [](const auto& node) { return node->group->level() == kFeatureLevelMax; });
  }));
  ASSERT_NO_FATAL_FAILURE(create_partition(world));
}

[[nodiscard]] bool all_equal(ClusterWorld& world) {
  const ClusterNode* const leader = world.leader();
  return leader != nullptr && std::ranges::all_of(world.nodes, [&](const auto& node) {
           return node->running() && node->group->commit_index() == leader->group->core().last_index();
         });
}

TEST(LongEntries, reach_the_followers_without_an_election) {
  ClusterWorld world(3, 1);
  ASSERT_NO_FATAL_FAILURE(boot_at_newest_level(world));
  const Term term = world.leader()->group->term();
  for (int i = 0; i < 10; ++i) {
    ASSERT_NO_FATAL_FAILURE(append(world, i % 2 == 0 ? kSeveralPartsBytes : 500));
  }
  ASSERT_TRUE(world.run_until([&] { return all_equal(world); }));
  EXPECT_EQ(world.leader()->group->term(), term);
}

// Nodes are configured one after the other: their frames differ meanwhile.
struct LongEntriesAway : testing::TestWithParam<std::tuple<std::uint64_t, std::array<std::uint32_t, 3>>> {};

INSTANTIATE_TEST_SUITE_P(RetainedBytesAndFrames, LongEntriesAway,
                         testing::Combine(testing::Values(64 * kMiB, 64 * kKiB),
                                          testing::Values(std::array<std::uint32_t, 3>{32, 32, 32},
                                                          std::array<std::uint32_t, 3>{64, 8, 16},
                                                          std::array<std::uint32_t, 3>{8, 16, 64})));

TEST_P(LongEntriesAway, a_node_gets_long_and_many_short_entries_from_the_log_or_by_a_snapshot) {
  const auto& [retain, frames] = GetParam();
  for (const std::uint64_t seed : {2, 3, 4}) {
    ClusterWorld world(3, seed);
    for (const auto& node : world.nodes) {
      node->options.retain_bytes = retain;
      node->options.wal.bytes_max = 64 * kMiB;
      node->options.frame_bytes_max = frames[node->number - 1] * 1024;
    }
    ASSERT_NO_FATAL_FAILURE(boot_at_newest_level(world));
    ClusterNode& away = world.node(world.leader()->number % 3 + 1);
    const Index had = away.group->core().last_index();
    away.crash();
    for (int i = 0; i < 12; ++i) {
      ASSERT_NO_FATAL_FAILURE(append(world, i % 3 == 0 ? kSeveralPartsBytes : 500));
      for (int fills = 0; fills < 60; ++fills) (void)append_record(*world.leader(), 1000);  // one frame
      world.run_for(200 * kMillisecond);  // time for checkpoints
    }
    const bool log_is_gone = world.leader()->group->core().log().snapshot_index() > had;
    ASSERT_EQ(log_is_gone, retain == 64 * kKiB);
    world.boot(away.number);
    ASSERT_TRUE(world.run_until([&] { return all_equal(world); }, 60 * kSecond));
    EXPECT_EQ(away.failure, "");
    EXPECT_TRUE(world.run_until([&] {
      return away.group->find(kLogged)->high_watermark() ==
             world.leader()->group->find(kLogged)->high_watermark();
    }));
  }
}

}  // namespace
}  // namespace esc::replica::test
