// Deferred segment writes and checkpoints (decision 0052), in simulated time.
#include "group_world.h"

namespace esc::replica::test {
namespace {

class DeferralWorld : public World {
 public:
  static constexpr std::uint32_t kActiveMin = 8;

  explicit DeferralWorld(std::uint32_t partitions, std::uint32_t active_min = kActiveMin,
                         std::uint64_t ring_bytes = 8 * kMiB, std::uint64_t wal_bytes = 32 * kMiB)
      : World(52, small_options(), ring_bytes) {
    options.checkpoint_interval = kSecond;
    options.defer_partitions_min = active_min;
    options.wal.bytes_max = wal_bytes;
    read_bytes = 4 * kKiB;
    open_and_lead();
    for (std::uint32_t id = 1; id <= partitions; ++id) {
      EXPECT_EQ(propose_create(PartitionId(id)), Errc::ok);
      if (id % kPerRequest == 0 || id == partitions) await_commit();
    }
    // Only partitions that have a segment defer their writes.
    append_to_each(1, std::min(partitions, kWithSegmentsMax));
    run_for(3 * kSecond);
    initial_ = group->stats();
  }
  // Returns the statistics without the writes and checkpoints of the constructor.
  [[nodiscard]] RaftGroupStats stats() const {
    RaftGroupStats since = group->stats();
    since.segment_writes -= initial_.segment_writes;
    since.checkpoints -= initial_.checkpoints;
    return since;
  }
  // Unlike turn_for(), this does not skip ahead to the next timer.
  void run_for(Nanos duration) {
    for (const Nanos end = clock.now() + duration; clock.now() < end; clock.run_for(kMillisecond))
      group->do_work(clock.now());
  }
  void await_commit() {
    EXPECT_TRUE(turn_until([&] { return pending.back()->ended; }));
  }
  // Appends one record to each partition from `first` to `last`. The ring must always have room.
  void append_to_each(std::uint32_t first, std::uint32_t last, std::size_t bytes = 20) {
    for (std::uint32_t id = first; id <= last; ++id) {
      EXPECT_EQ(append(PartitionId(id), 1, bytes), Errc::ok);
      if (id % kPerRequest == 0 || id == last) await_commit();
    }
  }
  // Appends to the first 16 partitions, four times per second.
  void produce_for(int seconds, std::size_t bytes = 20) {
    for (int round = 0; round < 4 * seconds; ++round) {
      append_to_each(1, 16, bytes);
      run_for(250 * kMillisecond);
      EXPECT_EQ(group->wal().space(), wal::Space::ok);
    }
  }
  [[nodiscard]] Index checkpointed() const { return group->core().log().snapshot_index(); }

 private:
  static constexpr std::uint32_t kPerRequest = 50;
  static constexpr std::uint32_t kWithSegmentsMax = 100;

  RaftGroupStats initial_;
};

TEST(Deferral, many_active_partitions_need_fewer_writes_and_checkpoints) {
  const auto run = [](std::uint32_t active_min) {
    DeferralWorld world(16, active_min);
    world.produce_for(12);
    const Model& model = world.models[PartitionId(1)];
    EXPECT_EQ(world.group->find(PartitionId(1))->stored_bytes(),
              model.batches.size() * model.batches[0].bytes.size());
    return world.stats();
  };
  const RaftGroupStats usual = run(17);
  const RaftGroupStats deferred = run(16);
  EXPECT_EQ(deferred.segment_writes, 16u);
  EXPECT_EQ(deferred.checkpoints, 1u);
  EXPECT_GE(usual.segment_writes, 8 * deferred.segment_writes);
  EXPECT_GE(usual.checkpoints, 8u);
}

TEST(Deferral, a_raft_group_that_becomes_idle_frees_its_wal_with_one_checkpoint) {
  DeferralWorld world(16);
  world.produce_for(2);
  EXPECT_EQ(world.stats().segment_writes, 0u);
  world.run_for(3 * kSecond);
  EXPECT_EQ(world.checkpointed(), world.group->commit_index());
  EXPECT_EQ(world.stats().checkpoints, 1u);
}

TEST(Deferral, deleting_a_partition_or_records_is_checkpointed_under_load) {
  for (const bool whole : {true, false}) {
    DeferralWorld world(17);
    world.append_to_each(17, 17);
    world.produce_for(2);
    const auto index = whole ? world.group->delete_partition(PartitionId(17))
                             : world.group->propose_log_start(PartitionId(17), Offset(1));
    ASSERT_TRUE(index.has_value());
    world.produce_for(3);
    EXPECT_GE(world.checkpointed(), *index) << whole;
  }
}

TEST(Deferral, a_load_that_moves_on_to_other_partitions_is_checkpointed) {
  DeferralWorld world(60);
  for (std::uint32_t first = 1; first < 60; first += 3) {
    world.append_to_each(first, first + 2);
    world.run_for(250 * kMillisecond);
  }
  EXPECT_GE(world.stats().checkpoints, 2u);
}

TEST(Deferral, producers_wait_neither_for_a_small_ring_nor_for_a_small_wal) {
  DeferralWorld(16, DeferralWorld::kActiveMin, 512 * kKiB).produce_for(8, 2000);
  DeferralWorld(16, DeferralWorld::kActiveMin, 8 * kMiB, kMiB).produce_for(10, 2000);
}

TEST(Deferral, a_shutdown_writes_and_checkpoints_deferred_batches) {
  DeferralWorld world(16);
  world.produce_for(2);
  world.group->begin_shutdown();
  ASSERT_TRUE(world.turn_until([&] { return world.group->stopped(); }, 1000));
  EXPECT_EQ(world.checkpointed(), world.group->commit_index());
}

// The ring is too small for all batches, so some are in unsynced files and the others only in the WAL.
TEST(Deferral, a_power_cut_with_ten_thousand_dirty_partitions_loses_nothing) {
  constexpr std::uint32_t kDirty = 10'000;
  DeferralWorld world(kDirty, DeferralWorld::kActiveMin, 4 * kMiB);
  for (std::uint32_t first = 1; first < kDirty; first += 50) {
    world.append_to_each(first, first + 49);
    world.run_for(10 * kMillisecond);
  }
  EXPECT_GT(world.stats().segment_writes, 1000u);
  EXPECT_LT(world.stats().segment_writes, kDirty - 1000);
  world.close(sim::CrashKind::power);
  world.open_and_lead();
  world.group->keep_whole_log(true);  // the simulated file system is slow to sync so many directories
  world.check_recovered();
}

}  // namespace
}  // namespace esc::replica::test
