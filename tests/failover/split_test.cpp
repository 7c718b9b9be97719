// Raft group 1 passes its partition to Raft group 2 while a producer writes to it. The fixture checks all
// records at the end.
#include <cstdlib>

#include "move_fixture.h"

namespace esc::failover {
namespace {

// Node 2 leads the parent.
class RaftGroupSplit : public ReplicaMove {
 protected:
  static constexpr RaftGroupId kChild{2};

  void start_three(const Configure& configure = {}) {
    ClusterTest::start({.nodes = 3, .cores = 2, .groups = 2}, configure);
  }
  void start_with_short_wal() {
    start_three([](const Host&, shard::ShardOptions& options) {
      options.group.retain_bytes = 16 * kKiB;
      options.group.checkpoint_interval = 200 * kMillisecond;
    });
  }
  // The controller accepts the request once the reports show the replicas in sync.
  void begin_split() {
    ASSERT_EQ(cluster().expect_child(), kChild);
    for (int attempts = 0; client().await(client().split(node(1), group(), kChild)).outcome != kSuccess;) {
      ASSERT_LT(++attempts, 30);
      cluster().run_for(100 * kMillisecond);
    }
  }
  void await_child_leader() {
    cluster().run_until("the child has a leader", [this] { return cluster().leader(kChild) != nullptr; });
  }
  bool is_finished() {
    return node(1).shards().front()->broker().context().cluster().catalog().split() == nullptr;
  }
  void await_split() {
    cluster().run_until(
        "the split is finished", [this] { return is_finished() && cluster().healthy(); }, 30 * kSecond);
  }
  // Writes to the parent until its WAL no longer has the split.
  void outrun_wal() {
    await_child_leader();
    const Index split = leader().group(group())->core().last_index();
    const std::string filler(escsim::kExpiringTopic);  // the fixture does not check its records
    ASSERT_EQ(client().await(client().create_topic(node(1), filler, 2)).outcome, kSuccess);
    for (int round = 0; leader().group(group())->core().log().snapshot_index() <= split; ++round) {
      ASSERT_LT(round, 100);
      for (const std::int32_t index : {0, 1})
        client().await(client().produce(leader(), {filler, index}, 8 * kKiB));
      cluster().run_for(250 * kMillisecond);
    }
  }
  // Cuts the power of all nodes at one file operation of `failing`. Returns false if the split finishes
  // first.
  bool cut_power_after(std::uint32_t failing, std::uint64_t operations) {
    start_three([operations](const Host& host, shard::ShardOptions& options) {
      if (operations % 2 == 1) options.wal_directory = escsim::directory_of(host.number()) + "-wal";
    });
    begin_split();
    sim::FileSystem& files = node(failing).files();
    files.break_after(operations);
    cluster().run_until("the power fails", [&] { return files.broken() || is_finished(); });
    const bool interrupted = files.broken();
    for (const auto& host : cluster().nodes()) host->crash(sim::CrashKind::power);
    files.heal();
    for (const auto& host : cluster().nodes()) host->boot();
    cluster().run_until("the nodes serve", [this] { return node(1).serving(); });
    await_split();
    for (const auto& host : cluster().nodes())
      EXPECT_EQ(host->incarnation(kChild), host->incarnation(group())) << operations;
    check_acknowledged_records();
    return interrupted && !HasFailure();
  }
  void miss_split() {
    start_with_short_wal();
    begin_split();
    node(3).crash(sim::CrashKind::power);
    outrun_wal();
    producer().await_acknowledgement();
    EXPECT_FALSE(is_finished());
    node(3).boot();
    await_split();
    EXPECT_EQ(node(3).incarnation(kChild), node(3).incarnation(group()));
    EXPECT_EQ(cluster().count_log(node(3), "group_split"), 0U);
    EXPECT_EQ(node(3).boots(), 2U);
  }
  void store_split_and_fall_behind() {
    start_with_short_wal();
    producer().stop();
    begin_split();
    const replica::RaftGroup& parent = *node(2).group(group());
    const Index before = parent.core().last_index();
    cluster().run_until("node 3 has the entry",
                        [&] { return node(3).group(group())->core().last_index() > before; });
    block_to(node(3));
    cluster().run_for(10 * kMillisecond);
    ASSERT_EQ(node(3).group(group())->core().commit_index(), before);
    node(3).crash(sim::CrashKind::power);
    cluster().network().unblock_all();
    outrun_wal();
    // In the same term, a heartbeat would commit the entry before the snapshot begins.
    node(2).crash(sim::CrashKind::process);
    node(2).boot();
    cluster().run_until("the parent has a new leader",
                        [this] { return cluster().leader(group()) != nullptr; });
    node(3).boot();
    await_split();
    EXPECT_EQ(cluster().count_log(node(3), "group_split", "partitions=1"), 1U);
    EXPECT_GE(cluster().count_log(node(3), "snapshot_installed", "group=1"), 1U);
    EXPECT_EQ(cluster().count_log(node(3), "snapshot_fetch", "group=2"), 0U);
  }
  // Node 3 begins a snapshot from after the split, and then gets the `split` entry from node 1's longer WAL.
  void abandon_snapshot_and_apply_split() {
    start_three([](const Host& host, shard::ShardOptions& options) {
      options.group.retain_bytes = 16 * kKiB;
      options.group.checkpoint_interval = host.number() == 1 ? 60 * kSecond : 200 * kMillisecond;
    });
    const PartitionId moved = node(3).group(group())->partitions().front()->id();
    producer().stop();
    begin_split();
    node(3).crash(sim::CrashKind::power);
    outrun_wal();
    node(3).boot();
    node(3).files().set_capacity(node(3).files().used_bytes());
    cluster().run_until("the fetch fails",
                        [this] { return cluster().count_log(node(3), "snapshot_given_up") > 0; });
    ASSERT_EQ(node(3).group(group())->find(moved), nullptr);
    node(2).crash(sim::CrashKind::power);
    node(3).heal();
    cluster().run_until("node 3 has the child", [this] { return node(3).group(kChild) != nullptr; });
    ASSERT_EQ(cluster().count_log(node(3), "snapshot_installed", "group=1"), 0U);
    node(2).boot();
    await_split();
    EXPECT_EQ(cluster().count_log(node(3), "group_split"), 1U);
    EXPECT_NE(node(3).group(kChild)->find(moved), nullptr) << "the child lacks a partition";
    EXPECT_GE(cluster().count_log(node(3), "snapshot_installed", "group=2"), 1U);
  }
};

TEST_F(RaftGroupSplit, a_split_pauses_a_producer_for_less_than_600_ms) {
  start_three();
  const Term parent_term = term();
  begin_split();
  await_split();
  producer().await_acknowledgement();
  EXPECT_LT(producer().longest_wait(), 600 * kMillisecond);
  EXPECT_EQ(cluster().leader(kChild), &node(2));
  EXPECT_EQ(term(), parent_term);
  EXPECT_GT(node(2).group(kChild)->term().value(), parent_term.value() + 65'536);
  for (const auto& host : cluster().nodes()) {
    EXPECT_EQ(host->boots(), 1U);
    EXPECT_TRUE(host->group(group())->partitions().empty());
    EXPECT_EQ(cluster().count_log(*host, "snapshot_fetch"), 0U);
  }
}

// The followers apply later entries meanwhile, so the leader's high watermarks are out of date.
TEST_F(RaftGroupSplit, consumers_learn_of_a_split_while_the_leaders_disk_stalls) {
  start_three();
  producer().stop();
  ASSERT_EQ(client().await(client().create_topic(node(1), escsim::kExpiringTopic, 2)).outcome, kSuccess);
  cluster().run_for(100 * kMillisecond);
  Host& host = leader();
  const replica::RaftGroup& parent = *host.group(group());
  const TopicPartition staying{escsim::kExpiringTopic,
                               static_cast<std::int32_t>(parent.partitions().back()->identity().index)};
  KafkaClient idle(cluster());
  KafkaClient waits_in_parent(cluster());
  KafkaClient waits_in_child(cluster());
  const std::int32_t session = idle.await(idle.fetch_in_session(host, staying)).session;
  const Request stays = waits_in_parent.fetch(host, staying, 0, {}, 3000);
  const Request leaves = waits_in_child.fetch(host, partition(), fetch(host).high_watermark, {}, 3000);

  begin_split();
  cluster().run_for(2 * kMillisecond);  // a new catalog makes the session inspect all partitions once
  // From now on, the session inspects the partition only after a notification.
  ASSERT_EQ(idle.await(idle.fetch_in_session(host, staying, session, 1)).outcome, kSuccess);
  cluster().run_until("the leader applies the split", [&] { return !parent.knows_log_ends(); });
  host.stall_disk(cluster().now() + 300 * kMillisecond);
  cluster().run_for(100 * kMillisecond);
  EXPECT_EQ(leaves->outcome, "NOT_LEADER_OR_FOLLOWER");
  EXPECT_EQ(idle.await(idle.fetch_in_session(host, staying, session, 2)).outcome, "NOT_LEADER_OR_FOLLOWER");
  await_split();
  EXPECT_EQ(waits_in_parent.await(stays).outcome, kSuccess) << "an error would make the consumer back off";
}

TEST_F(RaftGroupSplit, the_child_serves_while_raft_group_0_has_no_majority) {
  start();
  begin_move(RaftGroupId(0), {1, 4, 5});
  await_move();
  begin_split();
  for (const std::uint32_t number : {4U, 5U}) node(number).crash(sim::CrashKind::power);
  await_child_leader();
  producer().await_acknowledgement();
  EXPECT_FALSE(is_finished());
  for (const std::uint32_t number : {4U, 5U}) node(number).boot();
  await_split();
}

TEST_F(RaftGroupSplit, power_may_fail_at_any_step_of_a_split) {
  const std::uint64_t stride = std::getenv("ESC_LONG") != nullptr ? 1 : 13;
  for (const std::uint32_t failing : {2U, 3U}) {
    std::uint64_t operations = failing;
    while (cut_power_after(failing, operations)) operations += stride;
    EXPECT_GT(operations, 50U);
  }
}

TEST_F(RaftGroupSplit, a_voter_that_misses_the_split_votes_in_the_child_and_fetches_its_data) {
  miss_split();
}

TEST_F(RaftGroupSplit, a_split_that_finishes_without_a_voter_is_detected) {
  expect_detection(replica::InjectedBug::split_finished_by_majority, "is_finished()",
                   [this] { miss_split(); });
}

TEST_F(RaftGroupSplit, an_empty_child_with_a_new_incarnation_is_detected) {
  expect_detection(replica::InjectedBug::empty_child_has_new_incarnation, "incarnation(kChild)",
                   [this] { miss_split(); });
}

TEST_F(RaftGroupSplit, a_snapshot_does_not_skip_a_split_that_the_voter_has_stored) {
  store_split_and_fall_behind();
}

TEST_F(RaftGroupSplit, a_snapshot_that_skips_a_stored_split_is_detected) {
  expect_detection(replica::InjectedBug::snapshot_skips_split, "group_split",
                   [this] { store_split_and_fall_behind(); });
}

TEST_F(RaftGroupSplit, a_voter_that_has_deleted_a_partition_of_the_child_fetches_it_again) {
  abandon_snapshot_and_apply_split();
}

TEST_F(RaftGroupSplit, a_child_that_starts_without_a_partition_is_detected) {
  expect_detection(replica::InjectedBug::missing_partitions_unnoticed, "the child lacks a partition",
                   [this] { abandon_snapshot_and_apply_split(); });
}

TEST_F(RaftGroupSplit, a_split_finishes_when_a_move_has_replaced_a_dead_voter_of_the_child) {
  start();
  begin_split();
  node(3).crash(sim::CrashKind::power);
  await_child_leader();
  cluster().run_for(kSecond);
  EXPECT_FALSE(is_finished());
  EXPECT_EQ(client().await(client().move(node(1), group(), {2, 1, 4})).outcome, "REASSIGNMENT_IN_PROGRESS");
  begin_move(kChild, {2, 1, 4});
  cluster().run_until("the split is finished", [this] { return is_finished(); });
  node(3).boot();
  await_split();
  cluster().run_until("node 3 has no partition",
                      [this] { return node(3).group(group())->partitions().empty(); });
  EXPECT_EQ(node(3).group(kChild), nullptr);
  EXPECT_EQ(node(3).boots(), 2U);
}

TEST_F(RaftGroupSplit, a_voter_with_a_full_disk_creates_its_child_later) {
  start_three();
  begin_split();
  node(3).files().set_capacity(node(3).files().used_bytes());
  await_child_leader();
  producer().await_acknowledgement();
  cluster().run_for(2 * kSecond);
  EXPECT_FALSE(is_finished());
  node(3).heal();
  await_split();
  EXPECT_EQ(node(3).incarnation(kChild), node(3).incarnation(group()));
  EXPECT_EQ(node(3).boots(), 1U);
}

}  // namespace
}  // namespace esc::failover
