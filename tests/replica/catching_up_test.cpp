// How a node that was away gets what it lacks when the two ways to it, the leader's log and its snapshot,
// meet, and when its memory has no room for more.
#include "cluster_world.h"

namespace esc::replica::test {
namespace {

constexpr std::int64_t kProducer = 42;

std::expected<Appended, Errc> append_sequenced(ClusterNode& at, std::int32_t sequence) {
  return append_record(at, 2000, {.producer_id = kProducer, .producer_epoch = 0, .base_sequence = sequence});
}

// Appends on the current leader and waits for the commit.
void commit_sequenced(ClusterWorld& world, std::int32_t sequence) {
  ClusterNode* const leader = world.wait_for_leader();
  ASSERT_NE(leader, nullptr);
  const auto appended = append_sequenced(*leader, sequence);
  ASSERT_TRUE(appended.has_value());
  ASSERT_TRUE(world.run_until([&] { return leader->group->commit_index() >= appended->index; }));
}

// Regression seed 7005803 of the simulator: the snapshot was installed all the same, and what producers had
// sent since was forgotten.
TEST(CatchingUp, a_snapshot_is_dropped_when_the_log_has_come_before_it_could_be_installed) {
  ClusterWorld world(3, 5);
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  ASSERT_NO_FATAL_FAILURE(create_partition(world));
  ClusterNode& first = *world.leader();
  ClusterNode& second = world.node(first.number % 3 + 1);
  ClusterNode& away = world.node(second.number % 3 + 1);
  // These two write no checkpoints: the log of the second goes back far enough, the other has yet to write
  // one.
  for (ClusterNode* const node : {&second, &away}) {
    node->crash();
    node->options.checkpoint_interval = 1000 * kSecond;
    node->options.retain_bytes = kMiB;
    world.boot(node->number);
    ASSERT_TRUE(world.run_until([&] { return node->group->commit_index() == first.group->commit_index(); }));
  }
  std::int32_t sequence = 0;
  while (sequence < 10) ASSERT_NO_FATAL_FAILURE(commit_sequenced(world, sequence++));
  world.run_for(kSecond);
  away.crash();
  // Each time into the files, then a checkpoint: the second one releases what the first one covers.
  for (const std::int32_t end : {35, 60}) {
    while (sequence < end) ASSERT_NO_FATAL_FAILURE(commit_sequenced(world, sequence++));
    world.run_for(3 * kSecond);
  }
  ASSERT_LT(second.group->core().log().snapshot_index(), first.group->core().log().snapshot_index());

  // It asks for a snapshot, and cannot begin with it as long as its own checkpoint is not written.
  away.options.checkpoint_interval = kMillisecond;
  world.boot(away.number);
  const Nanos stalled_until = world.clock.now() + 6 * kSecond;
  away.loop->disk().stall_until(stalled_until, "checkpoint");
  world.run_for(kSecond);
  ASSERT_LT(away.group->commit_index(), first.group->core().log().snapshot_index()) << "it needs a snapshot";
  first.crash();
  while (sequence < 70) ASSERT_NO_FATAL_FAILURE(commit_sequenced(world, sequence++));
  ASSERT_TRUE(second.leading());
  ASSERT_TRUE(world.run_until([&] { return away.group->commit_index() == second.group->commit_index(); }));
  ASSERT_LT(world.clock.now(), stalled_until);
  world.run_for(stalled_until - world.clock.now() + 2 * kSecond);

  second.group->begin_handover();
  ASSERT_TRUE(world.run_until([&] { return away.leading(); }));
  const auto again = append_sequenced(away, sequence - 1);
  ASSERT_TRUE(again.has_value()) << to_string(again.error());
  EXPECT_TRUE(again->duplicate);
  EXPECT_TRUE(append_sequenced(away, sequence).has_value());
  EXPECT_EQ(away.failure, "");
}

// Regression seed 7006717: it dropped every message, because none of the entries found room, and never heard
// that what filled its memory was committed.
TEST(CatchingUp, a_restarted_follower_whose_memory_is_full_learns_from_messages_that_find_no_room) {
  ClusterWorld world(3, 7);
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  ASSERT_NO_FATAL_FAILURE(create_partition(world));
  ClusterNode& leader = *world.leader();
  ClusterNode& follower = world.node(leader.number % 3 + 1);
  follower.crash();
  follower.options.ring_memory = ByteSpan(follower.memory, kRingBytes / 2);
  world.boot(follower.number);
  ASSERT_TRUE(world.run_until([&] { return follower.group->caught_up(); }));
  world.node(follower.number % 3 + 1).crash();

  // All is on the follower's disk, nothing on the leader's: nothing is committed.
  const Nanos stalled_until = world.clock.now() + 150 * kMillisecond;
  leader.loop->disk().stall_until(stalled_until, "/wal");
  for (int record = 0; record < 100; ++record) {
    // An append does not wake the leader's loop, so the ring may fill before the next heartbeat.
    const auto appended = append_record(leader, 8000);
    ASSERT_TRUE(appended.has_value() || appended.error() == Errc::busy);
    world.run_for(kMillisecond);
  }
  ASSERT_LT(follower.group->core().last_index(), leader.group->core().last_index()) << "its memory is full";
  const auto known = [&] {
    for (const raft::Progress& peer : leader.group->core().peers())
      if (peer.node == follower.options.node) return peer.match;
    return Index(0);
  };
  ASSERT_TRUE(world.run_until([&] { return known() == follower.group->core().last_index(); }));
  ASSERT_LT(leader.group->commit_index(), known());
  const Index full = known();
  follower.crash();
  ASSERT_TRUE(world.run_until([&] { return leader.group->commit_index() >= full; }));
  ASSERT_TRUE(leader.leading());
  world.boot(follower.number);
  ASSERT_LT(follower.group->commit_index(), full);
  EXPECT_TRUE(
      world.run_until([&] { return follower.group->commit_index() >= leader.group->core().last_index(); }));
  EXPECT_EQ(follower.failure, "");
}

// Nothing that fills their memory can be committed before the entry that begins the new term, which comes
// behind all that the leader took while it heard nobody.
TEST(CatchingUp,
     what_a_leader_took_before_it_lost_touch_is_committed_also_when_the_memory_of_others_is_full) {
  ClusterWorld world(3, 9);
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  ASSERT_NO_FATAL_FAILURE(create_partition(world));
  ClusterNode& leader = *world.leader();
  ClusterNode& follower = world.node(leader.number % 3 + 1);
  world.node(follower.number % 3 + 1).crash();
  world.network.block(follower.number, leader.number);
  while (append_record(leader, 3000)) world.run_for(500 * kMicrosecond);
  ASSERT_TRUE(world.run_until([&] { return !leader.leading(); }));
  const Index last = leader.group->core().last_index();
  ASSERT_LT(follower.group->core().last_index(), last);
  world.network.unblock_all();
  EXPECT_TRUE(world.run_until([&] { return follower.group->commit_index() > last; }));
  EXPECT_EQ(leader.failure + follower.failure, "");
}

// The only other node has a shorter Raft log and cannot be elected. A new leader must write an entry.
TEST(CatchingUp, a_leader_that_lost_touch_keeps_room_to_lead_again_however_small_its_entries_are) {
  ClusterWorld world(3, 9);
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  ASSERT_NO_FATAL_FAILURE(create_partition(world));
  ClusterNode& leader = *world.leader();
  ClusterNode& follower = world.node(leader.number % 3 + 1);
  world.node(follower.number % 3 + 1).crash();
  world.network.block(follower.number, leader.number);
  world.network.block(leader.number, follower.number);
  while (append_record(leader, 1)) {
  }
  ASSERT_TRUE(world.run_until([&] { return !leader.leading(); }));
  const Index last = leader.group->core().last_index();
  world.network.unblock_all();
  EXPECT_TRUE(world.run_until([&] { return follower.group->commit_index() > last; }));
  EXPECT_EQ(leader.failure + follower.failure, "");
}

TEST(CatchingUp, an_empty_ring_takes_a_message_with_more_entries_than_it_has_descriptors) {
  ClusterWorld world(3, 9);
  for (const auto& node : world.nodes) node->options.retain_bytes = kMiB;
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  ASSERT_NO_FATAL_FAILURE(create_partition(world));
  ClusterNode& leader = *world.leader();
  ClusterNode& follower = world.node(leader.number % 3 + 1);
  world.run_for(kSecond);
  follower.crash();
  for (int i = 0; i < 500; ++i) ASSERT_TRUE(append_record(leader, 1).has_value());
  world.run_for(kSecond);
  follower.options.ring_memory = ByteSpan(follower.memory, kRingBytes / 8);
  world.boot(follower.number);
  EXPECT_TRUE(
      world.run_until([&] { return follower.group->commit_index() == leader.group->core().last_index(); }));
}

// The replicas of a node share its memory, so the rings of a Raft group differ, and a restart may shrink one.
// The parameter is the size of the records.
class SmallerRing : public testing::TestWithParam<std::size_t> {
 protected:
  void SetUp() override {
    world_.boot_all();
    ASSERT_TRUE(world_.run_until([&] { return world_.whole(); }));
    world_.leader()->group->raise_level(kFeatureLevelMax);
    ASSERT_NO_FATAL_FAILURE(create_partition(world_));
    leader_ = world_.leader();
    follower_ = &world_.node(leader_->number % 3 + 1);
    world_.node(follower_->number % 3 + 1).crash();
    world_.cut_off(*leader_);
    while (append_record(*leader_, GetParam())) world_.run_for(100 * kMicrosecond);
    ASSERT_TRUE(world_.run_until([&] { return !leader_->leading(); }));
    last_ = leader_->group->core().last_index();
  }
  void restart_with_smaller_ring(ClusterNode& node) {
    node.crash();
    node.options.ring_memory = ByteSpan(node.memory, kRingBytes / 4);
    world_.boot(node.number);
  }
  void expect_all_committed() {
    world_.network.unblock_all();
    EXPECT_TRUE(world_.run_until([&] { return follower_->group->commit_index() > last_; }));
    ASSERT_TRUE(leader_->leading());
    EXPECT_TRUE(world_.run_until([&] { return append_record(*leader_, GetParam()).has_value(); }));
    EXPECT_EQ(world_.commit_one(*leader_), Errc::ok);
    EXPECT_EQ(leader_->failure + follower_->failure, "");
  }

  ClusterWorld world_{3, 9};
  ClusterNode* leader_ = nullptr;
  ClusterNode* follower_ = nullptr;
  Index last_;
};

TEST_P(SmallerRing, of_a_follower_takes_all_uncommitted_entries_of_the_leader) {
  ASSERT_NO_FATAL_FAILURE(restart_with_smaller_ring(*follower_));
  expect_all_committed();
}

TEST_P(SmallerRing, takes_all_uncommitted_entries_of_the_local_wal) {
  ASSERT_NO_FATAL_FAILURE(restart_with_smaller_ring(*leader_));
  expect_all_committed();
}

INSTANTIATE_TEST_SUITE_P(RecordBytes, SmallerRing, testing::Values(1, 300, 3000, 40'000));

}  // namespace
}  // namespace esc::replica::test
