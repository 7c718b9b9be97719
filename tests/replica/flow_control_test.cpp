// Tests the follower's receive window and the integrity of entries on their way into its ring.
#include "cluster_world.h"
#include "esc/base/crc32c.h"
#include "esc/replica/frame_ring.h"

namespace esc::replica::test {
namespace {

// The third node is down, so every commit needs the follower, whose ring has half the leader's size.
class FlowControl : public ::testing::Test {
 protected:
  void start() {
    for (const auto& node : world_.nodes) node->options.wal.bytes_max = 16 * kMiB;
    world_.boot_all();
    ASSERT_TRUE(world_.run_until([&] { return world_.whole(); }));
    leader_ = world_.leader();
    ASSERT_NO_FATAL_FAILURE(create_partition(world_, kMiB));
    follower_ = &world_.node(leader_->number % 3 + 1);
    follower_->crash();
    follower_->options.ring_memory = ByteSpan(follower_->memory, kRingBytes / 2);
    world_.boot(follower_->number);
    world_.run_for(kSecond);
    world_.node(follower_->number % 3 + 1).crash();
  }
  void produce(int batches, std::size_t bytes) {
    for (int i = 0; i < batches; ++i) {
      ASSERT_TRUE(world_.run_until([&] {
        const auto appended = append_record(*leader_, bytes);
        if (appended) last_ = appended->index;
        return appended.has_value();
      }));
    }
  }
  [[nodiscard]] bool replicated() {
    return world_.run_until([&] { return follower_->group->commit_index() >= last_; });
  }
  [[nodiscard]] std::uint64_t dropped() const { return follower_->group->stats().appends_dropped; }
  void stall_segments() {
    follower_->loop->disk().stall_until(world_.clock.now() + 200 * kMillisecond, "/partitions");
  }
  [[nodiscard]] std::uint32_t crc_of_last(const ClusterNode& node) const {
    const FrameRing::Slice entry = node.group->ring().slice(last_, last_);
    return crc32c({entry.data, entry.bytes});
  }

  ClusterWorld world_{3, 7};
  ClusterNode* leader_ = nullptr;
  ClusterNode* follower_ = nullptr;
  Index last_;
};

TEST_F(FlowControl, a_slow_follower_drops_nothing_whatever_the_size_of_the_entries) {
  ASSERT_NO_FATAL_FAILURE(start());
  for (const auto& [batches, bytes] : {std::pair{1000, 1U}, {60, 8000U}, {15, 30'000U}, {3, 300'000U}}) {
    stall_segments();
    produce(batches, bytes);
    ASSERT_TRUE(replicated()) << bytes;
    ASSERT_EQ(dropped(), 0u) << bytes;
  }
}

TEST_F(FlowControl, the_window_reopens_without_periodic_heartbeats) {
  ASSERT_NO_FATAL_FAILURE(start());
  const auto round = [&] {
    return std::ranges::find(leader_->group->core().peers(), follower_->options.node, &raft::Progress::node)
        ->round;
  };
  const std::uint64_t before = round();
  produce(150, 8000);  // about eight windows
  ASSERT_TRUE(replicated());
  EXPECT_LE(round() - before, 3u);
}

TEST_F(FlowControl, a_ring_full_of_an_earlier_terms_entries_does_not_block_the_next_term) {
  ASSERT_NO_FATAL_FAILURE(start());
  world_.network.block(follower_->number, leader_->number);
  produce(40, 8000);
  ASSERT_TRUE(world_.run_until([&] { return !leader_->leading(); }));
  ASSERT_LT(follower_->group->core().last_index(), last_);
  world_.network.unblock_all();
  EXPECT_TRUE(replicated());
}

// The leader has no acknowledgment for the entries, and the follower has no memory to receive them again.
TEST_F(FlowControl, a_follower_that_restarts_with_a_full_ring_continues_in_the_same_term) {
  ASSERT_NO_FATAL_FAILURE(start());
  const Term term = leader_->group->core().term();
  world_.network.block(follower_->number, leader_->number);
  produce(40, 8000);
  world_.run_for(100 * kMillisecond);
  world_.network.reset(follower_->number, leader_->number);
  follower_->crash();
  follower_->options.ring_memory = ByteSpan(follower_->memory, kRingBytes / 4);
  world_.network.unblock_all();
  world_.boot(follower_->number);
  ASSERT_GT(follower_->group->core().last_index(), leader_->group->commit_index() + 10);
  EXPECT_TRUE(replicated());
  EXPECT_EQ(leader_->group->core().term(), term);
}

// The positions are in the message header, the entry header, the batch's leader epoch and its records.
TEST_F(FlowControl, a_bit_that_flips_on_the_link_is_never_acknowledged) {
  ASSERT_NO_FATAL_FAILURE(start());
  for (const std::size_t position : {72U, 192U + 24, 192U + 32 + 15, 1000U, 20'000U}) {
    ASSERT_TRUE(world_.run_until([&] { return leader_->leading(); }));
    produce(1, 25'000);
    world_.network.flip_bit(leader_->number, follower_->number, position);
    ASSERT_TRUE(world_.run_until([&] { return !follower_->group->linked(leader_->options.node); }))
        << position;
    EXPECT_LT(follower_->group->core().last_index(), last_);
    EXPECT_LT(leader_->group->commit_index(), last_);
    ASSERT_TRUE(replicated());
    EXPECT_EQ(crc_of_last(*follower_), crc_of_last(*leader_));
  }
}

}  // namespace
}  // namespace esc::replica::test
