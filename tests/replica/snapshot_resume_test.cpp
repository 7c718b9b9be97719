// A snapshot fetch does not request what the replica already has.
#include "../store/keyed.h"
#include "cluster_world.h"
#include "esc/replica/forced_reconfiguration.h"

namespace esc::replica::test {
namespace {

class SnapshotResume : public testing::Test {
 protected:
  static constexpr std::uint64_t kRate = 64 * kKiB;

  void SetUp() override {
    for (const auto& node : world_.nodes) {
      node->options.copy_bytes_per_second = kRate;
      node->options.retention_interval = 50 * kMillisecond;
    }
    world_.boot_all();
    ASSERT_TRUE(world_.run_until([&] { return world_.whole(); }));
    world_.leader()->group->raise_level(kFeatureLevelMax);
    ASSERT_NO_FATAL_FAILURE(create_partition(world_));
    away_ = &world_.node(world_.leader()->number % 3 + 1);
  }
  // Appends 400 kB, after which the leader's WAL no longer reaches back to the stopped node.
  void leave_behind() {
    for (int i = 0; i < 200; ++i) append(world_, 2000);
    world_.run_for(2 * kSecond);
  }
  [[nodiscard]] Offset stored() const {
    const Partition* const partition = away_->group->find(kLogged);
    return partition == nullptr ? Offset(0) : partition->log().next_offset();
  }
  void copy_until_and_cut_power(Offset end) {
    world_.boot(away_->number);
    ASSERT_TRUE(world_.run_until([&] { return stored() >= end; }));
    away_->crash();
  }
  // Returns the bytes that the rate limit allows in the time that the replica needs to catch up.
  [[nodiscard]] std::uint64_t catch_up() {
    const Nanos start = world_.clock.now();
    EXPECT_TRUE(world_.run_until([&] { return world_.whole() && away_->group->caught_up(); }, 60 * kSecond));
    EXPECT_EQ(away_->group->find(kLogged)->high_watermark(),
              world_.leader()->group->find(kLogged)->high_watermark());
    return static_cast<std::uint64_t>(world_.clock.now() - start) * kRate / kSecond;
  }
  // Delays all operations on the leader's segment files for the given time.
  void stall_leader(Nanos time) {
    world_.leader()->loop->disk().stall_until(world_.clock.now() + time, "/partitions/");
    world_.run_for(time);
  }
  [[nodiscard]] ClusterNode& third() { return world_.node(away_->number % 3 + 1); }
  // Appends records of 2 kB with distinct keys, which compaction keeps.
  void append_keyed(int first, int end) {
    RaftGroup& leader = *world_.leader()->group;
    for (int number = first; number < end; ++number) {
      std::vector<store::testing::KeyedRecord> records{
          {.key = std::to_string(number), .value = std::string(2000, 'v'), .timestamp = 1}};
      const auto batch = store::testing::make_keyed_batch(Offset(0), records, wire::Codec::none, -1);
      ASSERT_TRUE(world_.run_until(
          [&] { return leader.append_batch(*leader.find(kLogged), batch.bytes).has_value(); }));
      world_.run_for(5 * kMillisecond);
    }
    world_.run_for(2 * kSecond);
  }
  // The stopped node has the offsets 0 to 99. The leader removes 0 to 49, but writes no checkpoint.
  void compact_after_last_checkpoint() {
    ASSERT_NO_FATAL_FAILURE(append_keyed(0, 100));
    away_->crash();
    ASSERT_NO_FATAL_FAILURE(append_keyed(0, 50));
    ASSERT_NO_FATAL_FAILURE(append_keyed(100, 300));
    RaftGroup& leader = *world_.leader()->group;
    leader.keep_whole_log(true);
    leader.find(kLogged)->set_compaction(CompactionRules{.dirty_permille = 0});
    world_.run_for(2 * kSecond);
    ASSERT_GT(leader.find(kLogged)->log().compacted_until(), Offset(250));
  }
  // Prevents further checkpoints of the leader.
  void fill_leaders_disk() {
    ClusterNode& leader = *world_.leader();
    ASSERT_TRUE(leader.files->remove("/data/checkpoint.new"));  // the reserved space
    leader.fs.set_capacity(1);
    leader.group->keep_whole_log(false);
  }
  void expect_compacted_like_the_leader() {
    static_cast<void>(catch_up());
    const store::PartitionLog& copy = away_->group->find(kLogged)->log();
    const store::PartitionLog& original = world_.leader()->group->find(kLogged)->log();
    EXPECT_EQ(copy.compacted_until(), original.compacted_until());
    EXPECT_EQ(copy.bytes(), original.bytes());
  }
  // Appends 200 batches with 100 event ids each, which fill 480 kB of the event id file.
  void append_ids() {
    std::vector<std::byte> buffer(4 * kKiB);
    for (std::uint64_t batch = 0; batch < 200; ++batch) {
      wire::BatchBuilder builder(buffer, {});
      std::vector<dedup::Id> ids;
      for (std::uint64_t number = batch * 100; ids.size() < 100; ++number) {
        ASSERT_TRUE(builder.append(1, {}, {}));
        ids.push_back(dedup::make_id({1, 2}, std::as_bytes(std::span(&number, 1))));
      }
      RaftGroup& leader = *world_.leader()->group;
      const BatchIds with{.ids = ids, .limits = {.window_ms = 3'600'000}};
      const ByteView bytes = builder.finish();
      ASSERT_TRUE(world_.run_until(
          [&] { return leader.append_batch(*leader.find(kLogged), bytes, with).has_value(); }));
      world_.run_for(5 * kMillisecond);
    }
    world_.run_for(kSecond);
  }

  ClusterWorld world_{3, 5};
  ClusterNode* away_ = nullptr;
};

TEST_F(SnapshotResume, a_new_replica_continues_after_each_power_failure) {
  world_.replace_disk(away_->number);
  leave_behind();
  ASSERT_NO_FATAL_FAILURE(copy_until_and_cut_power(Offset(90)));
  ASSERT_NO_FATAL_FAILURE(copy_until_and_cut_power(Offset(180)));
  world_.boot(away_->number);
  EXPECT_GE(stored(), Offset(140));
  EXPECT_FALSE(away_->group->serves_as_follower()) << "the files are ahead of the Raft log";
  EXPECT_LT(catch_up(), 200 * kKiB);
  world_.run_for(100 * kMillisecond);
  EXPECT_TRUE(away_->group->serves_as_follower());
}

TEST_F(SnapshotResume, a_lagging_voter_continues_after_a_power_failure) {
  away_->crash();
  leave_behind();
  ASSERT_NO_FATAL_FAILURE(copy_until_and_cut_power(Offset(180)));
  world_.boot(away_->number);
  EXPECT_GE(stored(), Offset(140));
  EXPECT_LT(catch_up(), 200 * kKiB);
}

TEST_F(SnapshotResume, a_fetch_ends_although_the_leader_needs_seconds_for_each_read) {
  away_->crash();
  leave_behind();
  world_.boot(away_->number);
  for (int i = 0; i < 60 && stored() < Offset(200); ++i) stall_leader(2100 * kMillisecond);
  EXPECT_EQ(stored(), Offset(200));
}

TEST_F(SnapshotResume, a_fetch_that_receives_nothing_writes_no_checkpoints) {
  away_->crash();
  leave_behind();
  world_.boot(away_->number);
  ASSERT_TRUE(world_.run_until([&] { return stored() > Offset(0); }));
  const std::uint64_t before = away_->group->stats().checkpoints;
  stall_leader(10 * kSecond);
  EXPECT_LE(away_->group->stats().checkpoints, before + 1);
}

TEST_F(SnapshotResume, a_new_leader_ends_the_backoff_after_fetches_from_a_damaged_one) {
  away_->crash();
  leave_behind();
  ClusterNode& damaged = *world_.leader();
  damaged.fs.corrupt("/data/partitions/1-t-0/00000000000000000000.log", 100, 0x10);
  world_.boot(away_->number);
  third().crash();
  world_.run_for(24 * kSecond);
  ASSERT_EQ(stored(), Offset(0));
  world_.boot(third().number);
  ASSERT_TRUE(world_.run_until([&] { return third().leading(); }));
  EXPECT_TRUE(world_.run_until([&] { return stored() > Offset(0); }, kSecond));
}

TEST_F(SnapshotResume, a_damaged_follower_becomes_the_leader_only_after_the_fetch) {
  away_->crash();
  leave_behind();
  world_.boot(away_->number);
  ASSERT_TRUE(world_.run_until([&] { return stored() > Offset(0); }));
  const Term term = third().group->term();
  third().group->report_damage("segment 7 at byte 9");
  ASSERT_TRUE(world_.run_until([&] { return stored() == Offset(200); }, 30 * kSecond));
  EXPECT_EQ(third().group->term(), term);
  EXPECT_TRUE(world_.run_until([&] { return !third().damage.empty(); }));
}

TEST_F(SnapshotResume, balancing_stops_offering_the_leadership_to_a_damaged_node_during_the_fetch) {
  ClusterNode& damaged = *world_.leader();
  away_->crash();
  third().crash();
  third().options.rebalance_after = 200 * kMillisecond;
  world_.boot(third().number);
  ASSERT_TRUE(world_.run_until([&] { return damaged.leading(); }));
  third().group->set_preferred_leader(NodeId(damaged.number));
  for (int i = 0; i < 4; ++i) leave_behind();
  damaged.fs.corrupt("/data/partitions/1-t-0/00000000000000000000.log", 100, 0x10);
  const Term term = damaged.group->term();
  world_.boot(away_->number);
  ASSERT_TRUE(world_.run_until([&] { return stored() == Offset(800); }, 60 * kSecond));
  EXPECT_LE(third().group->term().value(), term.value() + 3);
}

TEST_F(SnapshotResume, a_compacted_partition_keeps_its_old_segments_until_the_new_ones_pass_them) {
  ASSERT_NO_FATAL_FAILURE(append_keyed(0, 100));
  away_->crash();
  world_.leader()->group->find(kLogged)->set_compaction(CompactionRules{.dirty_permille = 0});
  ASSERT_NO_FATAL_FAILURE(append_keyed(100, 300));
  world_.boot(away_->number);
  ASSERT_TRUE(world_.run_until([&] { return stored() > Offset(60) && stored() < Offset(100); }));
  away_->crash();
  world_.boot(away_->number);
  EXPECT_EQ(stored(), Offset(100));
  ASSERT_TRUE(world_.run_until([&] { return stored() > Offset(200); }));
  away_->crash();
  world_.boot(away_->number);
  EXPECT_GT(stored(), Offset(150));
  EXPECT_EQ(away_->group->find(kLogged)->log().compacted_until(), stored());
  static_cast<void>(catch_up());
}

// Only the first leader has removed the offsets 100 to 149. Such records may also belong to aborted
// transactions that its checkpoint no longer lists.
TEST_F(SnapshotResume, records_of_another_leader_do_not_count_as_compacted) {
  away_->crash();
  ClusterNode& compacting = *world_.leader();
  ASSERT_NO_FATAL_FAILURE(append_keyed(0, 150));
  ASSERT_NO_FATAL_FAILURE(append_keyed(100, 250));
  compacting.group->find(kLogged)->set_compaction(CompactionRules{.dirty_permille = 0});
  world_.run_for(2 * kSecond);
  ASSERT_GT(compacting.group->find(kLogged)->log().compacted_until(), Offset(200));
  world_.boot(away_->number);
  ASSERT_TRUE(world_.run_until([&] { return stored() > Offset(20); }));
  compacting.crash();
  ASSERT_TRUE(world_.run_until([&] { return away_->group->caught_up(); }, 60 * kSecond));
  EXPECT_EQ(stored(), Offset(300));
  EXPECT_LT(away_->group->find(kLogged)->log().compacted_until(), Offset(100));
}

// Otherwise, the replica would keep records whose tombstones or abort markers the leader has removed.
TEST_F(SnapshotResume, a_fetch_waits_for_a_checkpoint_that_includes_the_last_compaction) {
  ASSERT_NO_FATAL_FAILURE(compact_after_last_checkpoint());
  world_.boot(away_->number);
  world_.run_for(3 * kSecond);
  EXPECT_EQ(stored(), Offset(100));
  world_.leader()->group->keep_whole_log(false);
  expect_compacted_like_the_leader();
}

TEST_F(SnapshotResume, a_fetch_after_a_compaction_does_not_wait_for_the_checkpoint_interval) {
  for (const auto& node : world_.nodes) {
    node->crash();
    node->options.checkpoint_interval = 3600 * kSecond;
    node->options.checkpoint_bytes = 64 * kKiB;
  }
  world_.boot_all();
  ASSERT_TRUE(world_.run_until([&] { return world_.whole(); }));
  away_ = &world_.node(world_.leader()->number % 3 + 1);
  ASSERT_NO_FATAL_FAILURE(compact_after_last_checkpoint());
  world_.leader()->group->keep_whole_log(false);
  world_.boot(away_->number);
  expect_compacted_like_the_leader();
}

TEST_F(SnapshotResume, a_leader_with_a_full_disk_does_not_serve_compacted_records_that_no_checkpoint_lists) {
  ASSERT_NO_FATAL_FAILURE(compact_after_last_checkpoint());
  ClusterNode& full = *world_.leader();
  const std::uint64_t checkpoints = full.group->stats().checkpoints;
  ASSERT_NO_FATAL_FAILURE(fill_leaders_disk());
  world_.boot(away_->number);
  world_.run_for(3 * kSecond);
  ASSERT_EQ(full.group->stats().checkpoints, checkpoints);
  EXPECT_EQ(stored(), Offset(100));
  full.fs.set_capacity(UINT64_MAX);
  expect_compacted_like_the_leader();
}

// Otherwise, no other Raft group could copy a replica from or to these two nodes.
TEST_F(SnapshotResume, a_fetch_releases_the_copy_slots_if_the_leader_cannot_write_the_checkpoint) {
  ASSERT_NO_FATAL_FAILURE(compact_after_last_checkpoint());
  ASSERT_NO_FATAL_FAILURE(fill_leaders_disk());
  const ClusterNode& full = *world_.leader();
  const auto holds_slot = [&](const ClusterNode& node) { return node.copy_slot_until > world_.clock.now(); };
  world_.boot(away_->number);
  ASSERT_TRUE(world_.run_until([&] { return holds_slot(full); }));
  EXPECT_TRUE(world_.run_until([&] { return !holds_slot(full) && !holds_slot(*away_); }, 30 * kSecond));
}

// The survivor may lack records that the new replica has already copied.
TEST_F(SnapshotResume, a_partial_copy_is_rejected_after_a_forced_reconfiguration) {
  world_.replace_disk(away_->number);
  leave_behind();
  ASSERT_NO_FATAL_FAILURE(copy_until_and_cut_power(Offset(90)));
  ClusterNode& survivor = *world_.leader();
  for (const auto& node : world_.nodes) {
    if (node->running()) node->crash();
  }
  sim::SimFiles files(survivor.fs);
  ASSERT_TRUE(request_reconfiguration(files, {survivor.options.data_directory, survivor.options.wal}));
  world_.boot(survivor.number);
  world_.boot(away_->number);
  world_.run_for(3 * kSecond);
  ASSERT_TRUE(survivor.leading());
  EXPECT_FALSE(survivor.members().contains(away_->options.node));
  world_.replace_disk(away_->number);
  world_.boot(away_->number);
  EXPECT_TRUE(world_.run_until([&] { return survivor.members().contains(away_->options.node); }));
}

TEST_F(SnapshotResume, event_ids_that_the_replica_has_are_not_fetched) {
  ASSERT_NO_FATAL_FAILURE(append_ids());
  away_->crash();
  leave_behind();
  world_.boot(away_->number);
  const std::uint64_t fetched = catch_up();
  EXPECT_GT(fetched, 300 * kKiB) << "the replica needs a snapshot";
  EXPECT_LT(fetched, 500 * kKiB);
  EXPECT_EQ(away_->group->event_id_stats().ids, 20'000U);
}

TEST_F(SnapshotResume, a_damaged_local_event_id_file_is_fetched_again) {
  ASSERT_NO_FATAL_FAILURE(append_ids());
  away_->crash();
  leave_behind();
  world_.boot(away_->number);
  away_->fs.corrupt("/data/ids/1-1.ids", 1000, 0x10);
  EXPECT_GT(catch_up(), 750 * kKiB);
  world_.run_for(kSecond);
  away_->crash();
  world_.boot(away_->number);
  EXPECT_EQ(away_->damage, "");
  EXPECT_EQ(away_->group->event_id_stats().ids, 20'000U);
}

}  // namespace
}  // namespace esc::replica::test
