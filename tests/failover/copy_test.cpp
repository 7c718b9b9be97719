// The budget of a node for snapshot copies.
#include "fixture.h"

namespace esc::failover {
namespace {

class ReplicaCopy : public ClusterTest {
 protected:
  static constexpr Nanos kOneCopy = 4 * kSecond;  // the time for 256 KiB at the limit
  // A restarted node first connects, and writes its replayed batches to segment files.
  static constexpr Nanos kStartup = 1300 * kMillisecond;

  void start(std::uint32_t nodes, std::uint32_t groups, std::uint64_t retain_bytes = 16 * kKiB) {
    ClusterTest::start({.nodes = nodes, .cores = groups > 1 ? 2U : 1U, .groups = groups},
                       [=](const Host&, shard::ShardOptions& options) {
                         options.group.retain_bytes = retain_bytes;
                         options.group.rebalance_after = 0;
                         options.broker.copy_bytes_per_second = 64 * kKiB;
                       });
    producer().stop();
  }
  // Writes 256 KiB to each Raft group, and waits until checkpoints cover them.
  void fill() {
    cluster().run_for(kSecond);
    for (RaftGroupId id(0); id <= group(); ++id) {
      for (int i = 0; i < 64; ++i)
        ASSERT_EQ(client().await(client().produce(*cluster().leader(id), partition_in(id), 4 * kKiB)).outcome,
                  kSuccess);
    }
    cluster().run_for(3100 * kMillisecond);
  }
  // Returns the time until the node has caught up in that many Raft groups.
  Nanos await_copies(const Host& host, std::uint32_t count = 1) {
    const auto done = [&] {
      std::uint32_t caught_up = 0;
      for (RaftGroupId id(0); id <= group(); ++id) caught_up += host.group(id)->caught_up() ? 1U : 0U;
      return caught_up >= count;
    };
    return cluster().run_until("the node has caught up", done, 20 * kSecond);
  }
};

TEST_F(ReplicaCopy, a_node_receives_one_copy_at_a_time) {
  start(3, 2);
  Host& returning = cluster().node(3);  // the two Raft groups have different leaders
  returning.crash(sim::CrashKind::process);
  fill();
  returning.boot();
  EXPECT_LE(await_copies(returning), kOneCopy + kStartup);
  const Nanos second = await_copies(returning, 2);
  EXPECT_GE(second, kOneCopy - kSecond);
  EXPECT_LE(second, kOneCopy + 200 * kMillisecond) << "the slot is passed on at once";
  EXPECT_EQ(cluster().count_log(returning, "snapshot_waits"), 1U);
}

TEST_F(ReplicaCopy, a_node_sends_one_copy_at_a_time_and_a_lagging_voter_interrupts_a_repair) {
  start(5, 1);
  Host& empty = cluster().node(4);
  Host& lagging = cluster().node(5);
  empty.crash(sim::CrashKind::process);
  lagging.crash(sim::CrashKind::process);
  fill();
  empty.replace_disk();
  empty.boot();
  cluster().run_for(2 * kSecond);
  lagging.boot();
  EXPECT_LE(await_copies(lagging), kOneCopy + kStartup);
  EXPECT_FALSE(empty.group(group())->caught_up());
  EXPECT_LE(await_copies(empty), kOneCopy + kSecond) << "the repair continues where it stopped";
}

TEST_F(ReplicaCopy, a_copy_that_the_majority_needs_has_no_limit) {
  start(3, 1);
  Host& returning = cluster().node(3);
  returning.crash(sim::CrashKind::process);
  fill();
  returning.boot();
  cluster().node(2).crash(sim::CrashKind::process);
  EXPECT_LE(await_copies(returning), 2 * kSecond);
}

TEST_F(ReplicaCopy, a_copy_ends_although_producers_write_faster_than_its_limit) {
  start(3, 1, /*retain_bytes=*/512 * kKiB);
  Host& returning = cluster().node(3);
  returning.crash(sim::CrashKind::process);
  for (int i = 0; i < 3; ++i) fill();
  returning.boot();
  const Nanos booted_at = cluster().now();
  while (!returning.group(group())->caught_up() && cluster().now() - booted_at < 10 * kSecond) {
    ASSERT_EQ(client().await(client().produce(leader(), partition(), 4 * kKiB)).outcome, kSuccess);
    cluster().run_for(10 * kMillisecond);
  }
  EXPECT_LE(cluster().now() - booted_at, 2 * kOneCopy) << "the backlog alone takes 12 s at the limit";
  EXPECT_GE(cluster().count_log(returning, "snapshot_installed"), 1U);
}

}  // namespace
}  // namespace esc::failover
