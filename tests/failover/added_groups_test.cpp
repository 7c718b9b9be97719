// A new cluster with two data cores per node grows from one Raft group to three while it runs.
#include <gtest/gtest.h>

#include <cerrno>

#include "cluster.h"
#include "kafka_client.h"

namespace esc::failover {
namespace {

struct GrowingCluster : Cluster {
  GrowingCluster() : Cluster({.cores = 2, .groups = 3, .later_groups = 2}) {}

  void boot() {
    for (const auto& host : nodes()) host->boot();
  }
  void await_growth() {
    run_until("all nodes vote in three Raft groups", [this] { return healthy(); }, 20 * kSecond);
  }
  // Creates a topic with three partitions, and returns how many of them Raft group 0 has.
  std::size_t create_topic() {
    run_until("node 1 serves", [this] { return node(1).serving(); });
    KafkaClient client(*this);
    EXPECT_EQ(client.await(client.create_topic(node(1), escsim::kTopic, 3)).outcome, kSuccess);
    run_for(100 * kMillisecond);
    return node(1).group(RaftGroupId(0))->partitions().size();
  }
  // Returns when the node has failed to create the WAL of its last Raft group.
  void boot_with_full_disk(Host& full) {
    boot();
    full.files().inject({.kind = io::DiskOp::Kind::write, .path_part = "group-2/wal", .os_error = ENOSPC});
    run_for(2 * kSecond);
    EXPECT_EQ(count_log(full, "raft_groups_not_opened"), 1U);
  }
};

TEST(AddedRaftGroups, the_first_topic_waits_for_them_and_no_node_restarts) {
  GrowingCluster cluster;
  cluster.boot();
  EXPECT_EQ(cluster.create_topic(), 1U);
  cluster.await_growth();
  for (const auto& host : cluster.nodes()) EXPECT_EQ(host->boots(), 1U);
}

TEST(AddedRaftGroups, one_node_with_a_configured_number_prevents_growth) {
  for (std::uint32_t configured = 1; configured <= 3; ++configured) {
    GrowingCluster cluster;
    cluster.configure = [configured](const Host& host, shard::ShardOptions& options) {
      options.broker.automatic_group_count = host.number() != configured;
    };
    cluster.boot();
    EXPECT_EQ(cluster.create_topic(), 3U);
    EXPECT_EQ(cluster.node(1).group(RaftGroupId(1)), nullptr);
  }
}

TEST(AddedRaftGroups, a_node_with_a_full_disk_serves_restarts_and_opens_them_later) {
  GrowingCluster cluster;
  Host& full = cluster.node(3);
  cluster.boot_with_full_disk(full);
  full.crash(sim::CrashKind::power);
  full.boot();
  cluster.run_for(17 * kSecond);
  EXPECT_TRUE(full.serving());
  EXPECT_TRUE(cluster.log().contains("sizing_timed_out"));
  EXPECT_EQ(cluster.create_topic(), 3U);
  full.heal();
  cluster.await_growth();
  EXPECT_EQ(full.boots(), 2U);
}

TEST(AddedRaftGroups, a_disk_that_fills_up_during_their_bootstrap_stops_no_node) {
  GrowingCluster cluster;
  cluster.boot();
  Host& full = cluster.node(1);
  cluster.run_until("node 1 opens them", [&] { return full.group(RaftGroupId(2)) != nullptr; });
  full.files().inject(
      {.kind = io::DiskOp::Kind::write, .path_part = "group-2/incarnation", .os_error = ENOSPC});
  cluster.run_for(2 * kSecond);
  EXPECT_EQ(cluster.leader(RaftGroupId(2)), nullptr);
  full.heal();
  cluster.await_growth();
  EXPECT_EQ(full.boots(), 1U);
}

TEST(AddedRaftGroups, power_may_fail_at_any_step_of_creating_their_files) {
  for (const auto kind : {io::DiskOp::Kind::write, io::DiskOp::Kind::rename}) {
    for (const char* path :
         {"group-1/wal", "group-2/wal", "later_groups", "group-1/incarnation", "group-2/incarnation"}) {
      SCOPED_TRACE(path);
      GrowingCluster cluster;
      Host& host = cluster.node(2);
      cluster.boot();
      host.files().inject({.kind = kind, .path_part = path, .os_error = EIO});
      cluster.run_for(kSecond);
      EXPECT_EQ(cluster.count_log(host, "raft_groups_not_opened"), 1U);
      host.crash(sim::CrashKind::power);
      host.heal();
      host.boot();
      cluster.await_growth();
      EXPECT_EQ(host.boots(), 2U);
    }
  }
}

TEST(AddedRaftGroups, a_node_that_has_forgotten_their_number_recovers_its_replicas) {
  GrowingCluster cluster;
  cluster.boot();
  cluster.await_growth();
  Host& host = cluster.node(2);
  const raft::Incarnation before = host.incarnation(RaftGroupId(2));
  host.crash(sim::CrashKind::process);
  ASSERT_TRUE(sim::SimFiles(host.files()).remove(escsim::directory_of(2) + "/later_groups"));
  host.allow_quarantine(RaftGroupId(1));  // permits the restart
  host.boot();
  cluster.await_growth();
  EXPECT_EQ(host.boots(), 3U);
  EXPECT_EQ(host.incarnation(RaftGroupId(2)), before);
}

TEST(AddedRaftGroups, a_node_without_the_raft_group_of_a_partition_restarts) {
  GrowingCluster cluster;
  cluster.boot();
  EXPECT_EQ(cluster.create_topic(), 1U);
  cluster.await_growth();
  Host& host = cluster.node(2);
  host.crash(sim::CrashKind::power);
  host.replace_disk();
  host.boot();
  cluster.await_growth();
  EXPECT_EQ(host.boots(), 3U);
  EXPECT_EQ(host.group(RaftGroupId(2))->partitions().size(), 1U);
}

// A node that has lost node.toml counts its directories.
TEST(AddedRaftGroups, a_node_that_takes_them_for_initial_ones_restarts) {
  GrowingCluster cluster;
  cluster.configure = [](const Host& booting, shard::ShardOptions& options) {
    if (booting.boots() == 2) options.broker.later_groups = 0;
  };
  cluster.boot();
  cluster.await_growth();
  cluster.run_for(kSecond);
  Host& host = cluster.node(2);
  host.crash(sim::CrashKind::process);
  host.boot();
  cluster.await_growth();
  EXPECT_EQ(host.boots(), 3U);
  EXPECT_EQ(host.group(RaftGroupId(0))->options().groups, 1U);
}

}  // namespace
}  // namespace esc::failover
