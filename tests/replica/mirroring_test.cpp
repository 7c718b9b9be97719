// Tests the mirror mark and the conditional append on three members.
#include <gtest/gtest.h>

#include "cluster_world.h"
#include "esc/wire/filler.h"

namespace esc::replica::test {
namespace {

class MirroredPartition : public ::testing::Test {
 protected:
  static constexpr MirrorState kFollowing{Index(10), true};
  static constexpr MirrorState kPromoted{Index(20), false, 1000};

  void SetUp() override {
    for (const auto& node : world.nodes) node->options.retention_interval = 100 * kMillisecond;
    world.boot_all();
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
    ASSERT_NO_FATAL_FAILURE(create_partition(world, 16 * kKiB));
    settle();
    ASSERT_TRUE(group().propose_mirror_state(kLogged, kFollowing).has_value());
    settle();
  }
  RaftGroup& group() { return *world.wait_for_leader()->group; }
  Partition& partition() { return *group().find(kLogged); }
  const MirrorMark& mark() { return partition().mirror_mark(group().term()); }
  void settle() { world.run_for(100 * kMillisecond); }

  Errc change(const CopyChange& wanted) {
    const auto index = group().append_copy(partition(), wanted);
    return index ? Errc::ok : index.error();
  }
  // Appends `count` batches of one record each.
  Errc copy(std::int64_t end, std::int32_t previous_epoch, std::int32_t epoch, int count = 1) {
    std::vector<std::byte> batches;
    const std::vector<std::byte> value(4000, kValueByte);
    for (int i = 0; i < count; ++i) {
      std::vector<std::byte> buffer(value.size() + 256);
      wire::BatchBuilder builder(buffer, {.base_offset = end + i});
      EXPECT_TRUE(builder.append(1, {}, wire::NullableBytes(ByteView(value))));
      std::ranges::copy(builder.finish(), std::back_inserter(batches));
    }
    return change({.since = since,
                   .end = Offset(end),
                   .previous_epoch = previous_epoch,
                   .batches = batches,
                   .source_epoch = epoch});
  }
  Offset log_start_after(std::int64_t source_start, std::int64_t delay_ms) {
    EXPECT_EQ(
        change({.since = kFollowing.since, .log_start = Offset(source_start), .delete_delay_ms = delay_ms}),
        Errc::ok);
    settle();
    return partition().log_start_offset();
  }
  // Promotes a copy of two records without a gap, and lets a reverse mirror reclaim it.
  void reclaim() {
    ASSERT_EQ(copy(0, -1, 3, 2), Errc::ok);
    ASSERT_TRUE(group().propose_mirror_state(kLogged, {Index(11), false}).has_value());
    EXPECT_EQ(mark().common_end, Offset(2));
    since = Index(12);
    ASSERT_TRUE(group().propose_mirror_state(kLogged, {since, true}).has_value());
    settle();
    restart_all();
  }
  Errc confirm(std::int64_t source_end) {
    return change({.since = since, .end = Offset(2), .confirms = true, .source_end = Offset(source_end)});
  }
  void restart_all() {
    for (const auto& node : world.nodes) node->crash();
    world.boot_all();
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  }

  ClusterWorld world{3, 7};
  Index since = kFollowing.since;
};

TEST_F(MirroredPartition, an_append_needs_the_end_and_the_epoch_of_the_copy) {
  ASSERT_EQ(copy(0, -1, 3, 2), Errc::ok);
  EXPECT_EQ(copy(0, -1, 3, 2), Errc::out_of_order) << "a retry";
  EXPECT_EQ(copy(3, 3, 3), Errc::out_of_order);
  EXPECT_EQ(copy(2, 2, 2), Errc::out_of_order) << "the sender has read another history";
  EXPECT_EQ(copy(2, 3, 4), Errc::ok);
  settle();
  EXPECT_EQ(partition().high_watermark(), Offset(3));
  EXPECT_EQ(mark().source_epoch, 4);
}

TEST_F(MirroredPartition, a_full_ring_takes_a_part_of_the_batches) {
  ASSERT_EQ(copy(0, -1, 3, 200), Errc::ok);
  const Offset end = partition().next_offset();
  EXPECT_GT(end, Offset(0));
  EXPECT_LT(end, Offset(200));
  world.run_for(kSecond);
  EXPECT_EQ(copy(end.value(), -1, 3), Errc::ok);
}

TEST_F(MirroredPartition, a_promotion_ends_the_copy_before_it_commits_and_skips_its_gap_once) {
  ASSERT_EQ(copy(0, -1, 3), Errc::ok);
  ASSERT_TRUE(group().propose_mirror_state(kLogged, kPromoted).has_value());
  EXPECT_EQ(copy(1001, 3, 3), Errc::stale_epoch);
  settle();
  restart_all();
  for (const MirrorState& state : {kPromoted, kFollowing})
    ASSERT_TRUE(group().propose_mirror_state(kLogged, state).has_value());
  EXPECT_FALSE(mark().follows) << "an older catalog changes nothing";
  EXPECT_EQ(partition().next_offset(), Offset(1001));
}

TEST_F(MirroredPartition, a_mark_that_did_not_commit_is_forgotten) {
  ClusterNode& deposed = *world.wait_for_leader();
  world.cut_off(deposed);
  ASSERT_TRUE(deposed.group->propose_mirror_state(kLogged, kPromoted).has_value());
  const Term term = deposed.group->term();
  ASSERT_TRUE(world.run_until([&] { return world.leader() != nullptr && world.leader() != &deposed; }));
  EXPECT_EQ(copy(0, -1, 3), Errc::ok);
  EXPECT_TRUE(deposed.group->find(kLogged)->mirror_mark(term.next()).follows);
}

TEST_F(MirroredPartition, a_divergence_reaches_checkpoints_and_snapshots) {
  ASSERT_EQ(copy(0, -1, 3, 5), Errc::ok);
  ASSERT_EQ(change({.since = kFollowing.since, .end = Offset(5), .previous_epoch = 3, .diverged = true}),
            Errc::ok);
  const MirrorMark expected = mark();
  world.run_for(5 * kSecond);
  restart_all();
  world.replace_disk(3);
  world.boot(3);
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  settle();
  for (const auto& node : world.nodes) EXPECT_EQ(node->group->find(kLogged)->mirror_mark(Term(0)), expected);
  EXPECT_EQ(copy(5, 3, 3), Errc::out_of_order);
  EXPECT_EQ(log_start_after(5, 0), Offset(0));
}

TEST_F(MirroredPartition, skipped_offsets_count_as_missed_only_after_a_copied_batch) {
  const Offset far(5 * wire::kFilledOffsetsMax + 7);
  ASSERT_EQ(change({.since = kFollowing.since, .end = Offset(0), .skip_to = far}), Errc::ok);
  settle();
  EXPECT_EQ(partition().log_start_offset(), far);
  ASSERT_EQ(copy(far.value(), -1, 3), Errc::ok);
  ASSERT_EQ(change({.since = kFollowing.since, .end = far + 1, .previous_epoch = 3, .skip_to = far + 11}),
            Errc::ok);
  settle();
  restart_all();
  EXPECT_EQ(partition().log_start_offset(), far);
  EXPECT_EQ(partition().high_watermark(), far + 11);
  EXPECT_EQ(mark().missed, 10);
  EXPECT_EQ(mark().source_epoch, -1);
}

TEST_F(MirroredPartition, each_log_start_offset_waits_for_its_own_delay) {
  constexpr std::int64_t kDelayMs = 4000;
  ASSERT_EQ(copy(0, -1, 3, 10), Errc::ok);
  settle();
  EXPECT_EQ(log_start_after(2, kDelayMs), Offset(0));
  world.run_for(2 * kSecond);
  EXPECT_EQ(log_start_after(99, kDelayMs), Offset(0));
  world.run_for(2 * kSecond);
  EXPECT_EQ(log_start_after(99, kDelayMs), Offset(2));
  ASSERT_EQ(copy(10, 3, 3), Errc::ok);
  world.run_for(2 * kSecond);
  EXPECT_EQ(log_start_after(99, kDelayMs), Offset(10)) << "the end of the copy when the offset was seen";
}

TEST_F(MirroredPartition, a_promotion_keeps_each_deletion_until_it_is_due_and_retention_waits) {
  constexpr std::int64_t kDelayMs = 16'000;
  ASSERT_EQ(copy(0, -1, 3, 10), Errc::ok);
  settle();
  EXPECT_EQ(log_start_after(2, kDelayMs), Offset(0));
  world.run_for(4 * kSecond);
  for (const std::int64_t start : {3, 4, 5}) EXPECT_EQ(log_start_after(start, kDelayMs), Offset(0));
  world.run_for(4 * kSecond);
  ASSERT_TRUE(group().propose_mirror_state(kLogged, {Index(20), false, 0, kDelayMs}).has_value());
  const auto start_after = [&](Nanos time) {
    partition().set_retention({.bytes = 0, .completes_deletions = true});
    world.run_for(time);
    return partition().log_start_offset();
  };
  EXPECT_EQ(start_after(6 * kSecond), Offset(0));
  ASSERT_TRUE(partition().due_deletion());
  EXPECT_TRUE(partition().due_deletion()->is_after_promotion);
  EXPECT_EQ(start_after(3 * kSecond), Offset(2));
  EXPECT_EQ(start_after(4 * kSecond), Offset(5)) << "the last offset came soon after the previous one";
  EXPECT_EQ(start_after(4 * kSecond), Offset(10));
}

TEST_F(MirroredPartition, a_reclaimed_partition_continues_after_the_comparison_of_the_ends) {
  ASSERT_NO_FATAL_FAILURE(reclaim());
  EXPECT_EQ(copy(2, -1, 1), Errc::out_of_order);
  EXPECT_EQ(change({.since = since, .log_start = Offset(2)}), Errc::ok);
  ASSERT_EQ(confirm(2), Errc::ok);
  EXPECT_EQ(confirm(1), Errc::out_of_order) << "a late request";
  ASSERT_EQ(change({.since = since, .end = Offset(2), .skip_to = Offset(5)}), Errc::ok);
  EXPECT_EQ(copy(5, -1, 1), Errc::ok);
  settle();
  EXPECT_EQ(partition().log_start_offset(), Offset(0)) << "the earlier records wait for the delay";
}

TEST_F(MirroredPartition, a_reclaimed_partition_with_another_end_stops_and_has_no_way_back) {
  ASSERT_NO_FATAL_FAILURE(reclaim());
  ASSERT_EQ(confirm(1), Errc::ok);
  EXPECT_TRUE(mark().diverged);
  EXPECT_EQ(confirm(2), Errc::out_of_order);
  EXPECT_EQ(copy(2, -1, 1), Errc::out_of_order);
  ASSERT_TRUE(group().propose_mirror_state(kLogged, kPromoted).has_value());
  EXPECT_EQ(mark().common_end, Offset(-1));
}

TEST_F(MirroredPartition, the_mark_takes_the_time_of_an_end_that_the_copy_has_reached) {
  ASSERT_EQ(copy(0, -1, 3, 2), Errc::ok);
  settle();
  const WallMs began = mark().complete_at;
  const auto marked_after = [&](std::int64_t end, WallMs ms) {
    EXPECT_EQ(change({.since = since,
                      .source_end = Offset(end),
                      .source_end_at = began + ms,
                      .mark_interval_ms = 100}),
              Errc::ok);
    return mark().complete_at - began;
  };
  EXPECT_EQ(marked_after(3, 500), 0);
  EXPECT_EQ(marked_after(2, 99), 0);
  EXPECT_EQ(marked_after(2, 500), 500);
}

TEST_F(MirroredPartition, retention_begins_at_the_promotion) {
  ASSERT_EQ(copy(0, -1, 3, 20), Errc::ok);
  for (const auto& node : world.nodes) node->group->find(kLogged)->set_retention({.bytes = 1});
  world.run_for(2 * kSecond);
  EXPECT_EQ(partition().log_start_offset(), Offset(0));
  ASSERT_TRUE(group().propose_mirror_state(kLogged, kPromoted).has_value());
  EXPECT_TRUE(world.run_until([&] { return partition().log_start_offset() > Offset(0); }));
}

TEST_F(MirroredPartition, producer_ids_jump_once_and_leave_the_current_block) {
  const auto take_id = [&] {
    std::expected<std::int64_t, Errc> id;
    EXPECT_TRUE(world.run_until([&] { return (id = group().take_producer_id()).has_value(); }));
    return id.value_or(-1) % (std::int64_t{1} << txn::kProducerCountBits);
  };
  EXPECT_EQ(take_id(), 0);
  ASSERT_TRUE(group().skip_foreign_producer_ids().has_value());
  settle();
  const std::int64_t first = take_id();
  EXPECT_GE(first, std::int64_t{1} << 32);
  ASSERT_TRUE(group().skip_foreign_producer_ids().has_value());
  settle();
  EXPECT_EQ(take_id(), first + 1);
}

}  // namespace
}  // namespace esc::replica::test
