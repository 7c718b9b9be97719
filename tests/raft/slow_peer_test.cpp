// A follower that stood still must not take the device and the network from the others when it returns.
#include <gtest/gtest.h>

#include <functional>

#include "raft/cluster.h"

namespace esc::raft::testing {
namespace {

// k1 leads, k3 has stood still for 60 ms while the others went on.
class SlowPeer : public ::testing::Test {
 protected:
  static constexpr std::uint64_t kBytes = 100 * kKiB;

  void SetUp() override {
    cluster_.elect(k1);
    ASSERT_EQ(cluster_.leader(), k1);
    for (int i = 0; i < 60; ++i) {  // not so long that k3 campaigns
      ASSERT_TRUE(cluster_.propose(k1, 10, kBytes).has_value());
      without_k3();
      cluster_.advance(kMillisecond);
    }
    ASSERT_EQ(core(k1).commit_index(), core(k1).last_index());
  }

  void TearDown() override { EXPECT_EQ(cluster_.failure(), ""); }

  Core& core(NodeId id) { return cluster_.core(id); }
  void deliver_if(const std::function<bool(const Message&)>& wanted) {
    for (std::size_t i = 0; i < cluster_.network().size();) {
      if (wanted(cluster_.network()[i].message)) {
        cluster_.deliver(i);
      } else {
        ++i;
      }
    }
  }
  // The others exchange everything, and write it.
  void without_k3() {
    do {
      deliver_if([](const Message& m) { return m.to != k3 && m.from != k3; });
    } while (cluster_.finish_write(k1) || cluster_.finish_write(k2));
  }
  // k3 takes in, writes and acknowledges what is on its way to it.
  void answer() {
    deliver_if([](const Message& m) { return m.to == k3; });
    cluster_.finish_writes(k3);
    deliver_if([](const Message& m) { return m.from == k3; });
  }
  std::uint64_t on_their_way() {
    std::uint64_t bytes = 0;
    for (const Packet& packet : cluster_.network()) {
      const auto* append = std::get_if<AppendEntries>(&packet.message.payload);
      if (append != nullptr && packet.message.to == k3) bytes += append->bytes;
    }
    return bytes;
  }

  Cluster cluster_{{}};
};

TEST_F(SlowPeer, gets_little_more_while_it_stands_still) {
  EXPECT_GT(on_their_way(), 10 * kBytes);
  EXPECT_LE(on_their_way(), 21 * kBytes);  // of the first 20 ms, not of all 60
}

TEST_F(SlowPeer, catches_up_step_by_step_while_others_commit) {
  ASSERT_TRUE(cluster_.propose(k1, 10, kBytes).has_value());
  answer();
  EXPECT_GT(on_their_way(), 0u);
  EXPECT_LE(on_their_way(), 256 * kKiB);
  int rounds = 0;
  for (; rounds < 200 && core(k3).last_index() < core(k1).commit_index(); ++rounds) {
    ASSERT_TRUE(cluster_.propose(k1, 10, kBytes).has_value());
    answer();
    EXPECT_LE(on_their_way(), 512 * kKiB);
    without_k3();
  }
  EXPECT_GT(rounds, 10);
  EXPECT_EQ(core(k3).last_index(), core(k1).commit_index());
}

TEST_F(SlowPeer, gets_everything_at_once_when_the_majority_needs_it) {
  cluster_.crash(k2);
  ASSERT_TRUE(cluster_.propose(k1, 10, kBytes).has_value());
  answer();
  EXPECT_LE(on_their_way(), 256 * kKiB);  // as long as k2 may still be there
  cluster_.advance(150 * kMillisecond);
  answer();
  EXPECT_GT(on_their_way(), 20 * kBytes);
  answer();
  cluster_.finish_writes(k1);
  EXPECT_EQ(core(k1).commit_index(), core(k1).last_index());
}

}  // namespace
}  // namespace esc::raft::testing
