// The controller ends a decommission only after every Raft group has removed the node.
#include <gtest/gtest.h>

#include <algorithm>
#include <cerrno>

#include "cluster.h"
#include "kafka_client.h"

namespace esc::failover {
namespace {

constexpr RaftGroupId kData{1};

// Node 1 is the preferred controller.
struct ShrinkingCluster : Cluster {
  using Cluster::Cluster;

  void begin_removal(std::uint32_t number) {
    run_until(
        "node 1 is the controller",
        [this] { return leader(catalog::kCatalogGroup) == &node(1) && node(1).serving(); }, 30 * kSecond);
    KafkaClient client(*this);
    EXPECT_EQ(client.await(client.remove_node(node(1), node(number))).outcome, kSuccess);
  }
  [[nodiscard]] bool is_listed(std::uint32_t number) {
    const catalog::Catalog& known = node(1).shards().front()->broker().context().cluster().catalog();
    return std::ranges::count(known.nodes().removed, NodeId(number)) == 0;
  }
  void await_removal(std::uint32_t number) {
    run_until("the removal has ended", [&] { return !is_listed(number); }, 30 * kSecond);
  }
};

// Node 1 rejoins Raft group 0 with a new disk, while the disks of the other Raft group hang.
TEST(Decommission, a_controller_that_has_not_joined_a_raft_group_waits_for_it) {
  for (const FeatureLevel level : {kFeatureLevelMin, kFeatureLevelMax}) {
    SCOPED_TRACE(level.value());
    ShrinkingCluster cluster({.nodes = 5, .cores = 2, .groups = 2});
    for (const auto& host : cluster.nodes()) {
      host->install(level);
      host->boot();
    }
    cluster.run_until("the cluster has started", [&] { return cluster.healthy(); });
    cluster.node(1).crash(sim::CrashKind::power);
    cluster.node(1).replace_disk();
    const Nanos stall_ends = cluster.now() + 15 * kSecond;
    for (std::uint32_t number = 2; number <= 5; ++number)
      cluster.node(number).stall_disk(stall_ends, "group-1");
    cluster.node(1).boot();
    cluster.begin_removal(5);
    ASSERT_LT(cluster.now() + kSecond, stall_ends);
    cluster.run_for(stall_ends - cluster.now());
    EXPECT_TRUE(cluster.is_listed(5));

    cluster.await_removal(5);
    cluster.run_until("the Raft group has a leader", [&] { return cluster.leader(kData) != nullptr; });
    EXPECT_FALSE(cluster.leader(kData)->group(kData)->may_count(NodeId(5)));
  }
}

// The Raft group waits for both failed nodes, which can only be removed one after the other.
TEST(Decommission, a_raft_group_that_cannot_bootstrap_does_not_delay_a_removal) {
  ShrinkingCluster cluster({.nodes = 5, .cores = 2, .groups = 2, .later_groups = 1});
  for (const auto& host : cluster.nodes()) host->boot();
  cluster.node(5).files().inject({.path_part = "group-1/wal", .os_error = ENOSPC});
  cluster.run_until("node 1 opens the Raft group", [&] { return cluster.node(1).group(kData) != nullptr; });
  for (const std::uint32_t number : {4U, 5U}) cluster.node(number).crash(sim::CrashKind::power);
  for (const std::uint32_t number : {4U, 5U}) {
    ASSERT_EQ(cluster.leader(kData), nullptr);
    cluster.begin_removal(number);
    cluster.await_removal(number);
  }
  cluster.run_until("the Raft group has a leader", [&] { return cluster.leader(kData) != nullptr; });
}

}  // namespace
}  // namespace esc::failover
