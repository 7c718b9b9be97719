// Disks that fail, hang, are full or are replaced.
#include <cerrno>

#include "fixture.h"

namespace esc::failover {
namespace {

using DiskOperation = io::DiskOp::Kind;

void fill_disk(Host& host) {
  host.files().set_capacity(host.files().used_bytes());
}

TEST_P(FailoverTwice, a_node_with_an_empty_disk_learns_everything_before_it_votes) {
  start();
  produce_bytes(64 * kKiB, partition());
  Host& replaced = follower(0);
  const replica::RaftGroup& leading = *leader().group(group());
  const Index committed = leading.commit_index();
  replaced.crash(sim::CrashKind::process);
  replaced.replace_disk();
  replaced.boot();
  const auto votes = [&] { return leading.core().configuration().is_voter(replaced.node()); };
  cluster().run_until("the node becomes a learner", [&] { return !votes(); });
  cluster().run_until("the node becomes a voter", votes);
  EXPECT_GE(replaced.group(group())->core().durable_index().value(), committed.value());
  await_healthy();
  producer().await_acknowledgement();
  EXPECT_EQ(producer().failures().size(), 0u);
  // The other follower may fail now.
  follower(1).crash(sim::CrashKind::process);
  EXPECT_EQ(produce(leader()).outcome, kSuccess);
}

TEST_P(FailoverTwice, a_node_with_an_empty_disk_does_not_make_up_for_a_second_failure) {
  start();
  producer().stop();
  Host& survivor = leader();
  Host& replaced = follower(0);
  Host& second = follower(1);
  replaced.crash(sim::CrashKind::process);
  second.crash(sim::CrashKind::process);
  replaced.replace_disk();
  replaced.boot();
  EXPECT_EQ(produce(survivor).outcome, "NOT_LEADER_OR_FOLLOWER");
  cluster().run_for(2 * kSilentFailover);
  EXPECT_TRUE(survivor.group(group())->linked(replaced.node()));
  EXPECT_EQ(cluster().leader(group()), nullptr);
  second.boot();
  await_healthy();
}

// The operation fails once only: a node that tried it again would succeed and go on.
TEST_P(Failover, a_leader_whose_write_fails_acknowledges_nothing_more_and_exits) {
  start();
  producer().stop();
  cluster().run_for(20 * kMillisecond);
  Host& failing = leader();
  ASSERT_EQ(fetch(failing).outcome, kSuccess);
  failing.files().inject({.kind = DiskOperation::write,
                          .path_part = group_directory(failing) + "/wal",
                          .os_error = EIO,
                          .count = 1});
  const Request request = client().produce(failing, partition());
  EXPECT_LE(await_exit(failing), kRoundTrip / 2 + kWrite + kProcessing);
  EXPECT_NE(failing.last_failure(), "");
  EXPECT_LE(await_successor(failing), kWrite + kElection + kProcessing);
  EXPECT_EQ(client().await(request).outcome, kNoResponse);
  failing.boot();
  await_healthy();
}

TEST_P(FailoverTwice, a_leader_whose_sync_fails_exits) {
  start();
  Host& failing = leader();
  failing.files().inject({.kind = DiskOperation::sync_data,
                          .path_part = group_directory(failing) + "/partitions",
                          .os_error = EIO,
                          .count = 1});
  const std::uint64_t checkpoints = failing.group(group())->stats().checkpoints;
  for (int record = 0; record < 40; ++record) client().produce(failing, partition(), 4 * kKiB);
  cluster().run_until("the process ends", [&] {
    return !failing.running() || failing.group(group())->stats().checkpoints > checkpoints;
  });
  ASSERT_FALSE(failing.running()) << "the node has completed a checkpoint after a failed sync";
  EXPECT_NE(failing.last_failure(), "");
  EXPECT_LE(await_successor(failing), 100 * kMillisecond + kElection);
  producer().await_acknowledgement();
  EXPECT_EQ(producer().failures().size(), 1u);
}

class FailoverOfDisks : public Failover {
 protected:
  // Returns when the first write of the leader has begun to hang.
  Request hang_disk(Host& host, Nanos duration) {
    producer().stop();
    cluster().run_for(20 * kMillisecond);
    host.stall_disk(cluster().now() + duration);
    const raft::Core& core = host.group(group())->core();
    const Index before = core.last_index();
    Request request = client().produce(host, partition());
    cluster().run_until("the leader has the record", [&] { return core.last_index() > before; });
    return request;
  }
};
INSTANTIATE_TEST_SUITE_P(Seeds, FailoverOfDisks, testing::ValuesIn(kSeeds));

TEST_P(FailoverOfDisks, a_leader_whose_disk_hangs_hands_over_after_300_ms) {
  start();
  Host& hanging = leader();
  const Request request = hang_disk(hanging, kSecond);
  const Nanos handover = await_successor(hanging);
  EXPECT_GE(handover, 300 * kMillisecond);
  EXPECT_LE(handover, 300 * kMillisecond + kElection + kProcessing);
  EXPECT_EQ(client().await(request).outcome, kSuccess);
  EXPECT_EQ(produce(leader()).outcome, kSuccess);
  await_healthy();
}

TEST_P(FailoverOfDisks, a_longer_disk_stall_limit_tolerates_a_disk_that_pauses) {
  start([](const Host&, shard::ShardOptions& options) { options.group.timeouts.disk_stall = kSecond; });
  const Term before = term();
  const Request request = hang_disk(leader(), 900 * kMillisecond);
  cluster().run_for(1100 * kMillisecond);
  EXPECT_EQ(request->outcome, kSuccess);
  EXPECT_EQ(term().value(), before.value());
}

// The node is the preferred leader, to which the new leader would hand back after five seconds.
TEST_F(FailoverOnce, a_node_does_not_get_the_leadership_back_while_its_disk_hangs) {
  start({});
  Host& hanging = leader();
  hanging.stall_disk(cluster().now() + 7 * kSecond);
  await_successor(hanging);
  Host& deputy = leader();
  producer().await_acknowledgement();
  const std::size_t failures = producer().failures().size();
  const Term before = term();
  cluster().run_for(6 * kSecond);
  EXPECT_EQ(term().value(), before.value());
  EXPECT_EQ(producer().failures().size(), failures);
  producer().stop();
  await_successor(deputy);
  EXPECT_EQ(&leader(), &hanging);
}

TEST_P(Failover, a_leader_whose_disk_is_full_hands_over) {
  start();
  Host& full = leader();
  fill_disk(full);
  cluster().run_until("the node finds its disk full", [&] { return full.group(group())->disk_full(); });
  // The leader waits for as long as it does for a disk that hangs, and checks at each heartbeat.
  EXPECT_LE(await_successor(full), (300 + 50) * kMillisecond + kElection);
  EXPECT_NE(producer().await_acknowledgement().node, full.number());
  ASSERT_FALSE(producer().failures().empty());
  EXPECT_EQ(producer().failures()[0].outcome, "NOT_ENOUGH_REPLICAS");
  full.files().set_capacity(UINT64_MAX);
  await_healthy();
}

TEST_F(FailoverOnce, elect_leaders_repeats_a_transfer_that_has_failed) {
  start({}, [](const Host&, shard::ShardOptions& options) { options.group.rebalance_after = 0; });
  Host& preferred = leader();
  fill_disk(preferred);
  await_successor(preferred);
  const Host& interim = leader();
  const Request election = client().elect_leader(interim, partition(), 5000);
  cluster().run_for(450 * kMillisecond);
  ASSERT_EQ(cluster().count_log(interim, "leadership_offered"), 1U);
  ASSERT_EQ(&leader(), &interim);
  preferred.files().set_capacity(UINT64_MAX);
  EXPECT_EQ(client().await(election).outcome, kSuccess);
}

class FailoverOfFullDisks : public ClusterTest {
 protected:
  void fill_all_disks() {
    for (const auto& host : cluster().nodes()) fill_disk(*host);
    cluster().run_until("the producer is rejected", [&] { return !producer().failures().empty(); });
    EXPECT_EQ(producer().failures()[0].outcome, "NOT_ENOUGH_REPLICAS");
    producer().stop();
  }
  // Returns how long the leader has gone on rejecting records.
  Nanos make_space() {
    for (const auto& host : cluster().nodes()) host->files().set_capacity(UINT64_MAX);
    const Nanos delay = cluster().run_until("the leader accepts records", [&] {
      const Host* const host = cluster().leader(group());
      return host != nullptr && host->group(group())->accepting() == Errc::ok;
    });
    producer().start(leader());
    producer().await_acknowledgement();
    return delay;
  }
};

// As with the default sizes, the WAL has room left when the partition files cannot grow.
TEST_F(FailoverOfFullDisks,
       a_cluster_whose_disks_are_all_full_reads_and_deletes_and_resumes_when_there_is_space) {
  start({}, [](const Host&, shard::ShardOptions& options) {
    options.group.wal.segment_bytes = options.group.wal.initial_segment_bytes = 512 * kKiB;
  });
  const TopicPartition expendable{escsim::kExpiringTopic};
  ASSERT_EQ(client().await(client().create_topic(leader(), expendable.topic, 1)).outcome, kSuccess);
  produce_bytes(8 * kKiB, expendable);
  fill_all_disks();
  // A full node is elected when no other node can be.
  leader().crash(sim::CrashKind::process);
  cluster().run_until("a node leads", [&] { return cluster().leader(group()) != nullptr; });
  cluster().run_for(20 * kMillisecond);
  EXPECT_EQ(produce(leader()).outcome, "NOT_ENOUGH_REPLICAS");
  EXPECT_GT(fetch(leader()).offset, 0);
  EXPECT_EQ(client().await(client().delete_records(leader(), expendable, 1)).outcome, kSuccess);
  // The node opens the partition files and writes them.
  EXPECT_LE(make_space(), 250 * kMillisecond + 10 * kWrite);
}

TEST_F(FailoverOfFullDisks, a_wal_without_room_accepts_records_within_a_second_when_there_is_space) {
  start({});
  fill_all_disks();
  ASSERT_EQ(leader().group(group())->wal().space(), wal::Space::low);
  // The node creates a WAL segment.
  EXPECT_LE(make_space(), kSecond + 10 * kWrite);
}

}  // namespace
}  // namespace esc::failover
