// Tests the node links and the reports that they carry.
#include "../../src/broker/produce/producer_ids.h"
#include "checks/report_checks.h"
#include "esc/catalog/node_report.h"
#include "esc/peer/services.h"
#include "fixture.h"

namespace esc::failover {
namespace {

class NodeLinks : public ClusterTest {
 protected:
  static constexpr ClusterOptions kTwoCores{.cores = 2, .groups = 2};

  static broker::Broker& broker_of(const Host& host, std::size_t core = 0) {
    return host.shards()[core]->broker();
  }
  static broker::BrokerMetrics& metrics_of(const Host& host) { return broker_of(host).context().metrics(); }

  void await_reports() {
    cluster().run_until("all reports are current",
                        [&] { return escsim::outdated_report(cluster().nodes()).empty(); });
  }
  // Makes every core of the host act as if it had no replica of the observed Raft group.
  void hide_replica(const Host& host) {
    for (const auto& shard : host.shards()) {
      broker::RaftGroupTable& table = shard->broker().context().router().group_table();
      table.set_core(group(), std::nullopt);
      table.set_leader(group(), NodeId(0), Term(0), cluster().now());
    }
  }
  // Returns true if the leader of the observed Raft group responds to a call from this core.
  bool gets_producer_id(broker::Broker& from) {
    std::optional<bool> received;
    broker::request_producer_id(from.rpc(), group(),
                                [&](std::optional<std::int64_t> id) { received = id.has_value(); });
    cluster().run_until("the call ends", [&] { return received.has_value(); });
    return received == true;
  }
};

TEST_F(NodeLinks, any_core_calls_the_reported_leader_of_a_raft_group_without_a_replica) {
  start(kTwoCores);
  await_reports();
  Host& caller = follower(0);
  hide_replica(caller);
  EXPECT_EQ(metadata(caller).leader, static_cast<std::int32_t>(leader().number()));
  EXPECT_TRUE(gets_producer_id(broker_of(caller, 0)));
  EXPECT_TRUE(gets_producer_id(broker_of(caller, 1)));
}

TEST_F(NodeLinks, transaction_messages_take_the_node_link_only_without_a_replica) {
  start(kTwoCores);
  await_reports();
  Host& caller = follower(0);
  const auto sent_on_node_link = [&] {
    const std::uint64_t before = metrics_of(caller).node_link_messages.value();
    for (int i = 0; i < 100; ++i)
      EXPECT_TRUE(
          broker_of(caller).rpc().notify({.group = group()}, {.kind = peer::kServiceTransactions}, {}));
    cluster().run_for(kMillisecond);
    return metrics_of(caller).node_link_messages.value() - before >= 100;
  };
  EXPECT_FALSE(sent_on_node_link());
  hide_replica(caller);
  EXPECT_TRUE(sent_on_node_link());
}

TEST_F(NodeLinks, a_new_leader_is_reported_within_a_round_trip) {
  start(kTwoCores);
  await_reports();
  Host& killed = leader();
  killed.crash(sim::CrashKind::process);
  await_successor(killed);
  Host& successor = leader();
  const Host& other = follower(0).running() ? follower(0) : follower(1);
  const auto reported = [&] {
    return broker_of(other, 1).context().router().group_table().reported(group());
  };
  const Nanos delay =
      cluster().run_until("the report arrives", [&] { return reported().leader == successor.node(); });
  EXPECT_LE(delay, kRoundTrip);
  EXPECT_EQ(reported().term, term());
  cluster().run_for(10 * kMillisecond);
  EXPECT_EQ(broker_of(other).report_of(killed.node()), nullptr);
}

TEST_F(NodeLinks, the_links_of_the_raft_groups_replace_a_failed_node_link) {
  start(kTwoCores);
  await_reports();
  const Host& caller = follower(0);
  // The node link is the newest connection between the two nodes.
  const auto break_node_link = [&] {
    cluster().network().reset_one(caller.number(), leader().number(), kTwoCores.groups);
  };
  const Nanos end = cluster().now() + 4 * kSecond;
  cluster().run_until("a report would have expired", [&] {
    break_node_link();
    return cluster().now() >= end;
  });
  EXPECT_EQ(metrics_of(caller).node_links.value(), 1);
  EXPECT_NE(broker_of(caller).report_of(leader().node()), nullptr);
  EXPECT_TRUE(gets_producer_id(broker_of(caller, 1)));
  EXPECT_EQ(metrics_of(caller).node_links.value(), 1) << "the node link came back too early for this test";
  await_reports();
  expect_undisturbed_clients();
}

TEST_F(NodeLinks, the_report_of_a_paused_node_expires) {
  start(kTwoCores);
  await_reports();
  Host& paused = follower(0);
  paused.pause(true);
  const Nanos lasted = cluster().run_until(
      "the report expires", [&] { return broker_of(leader()).report_of(paused.node()) == nullptr; });
  EXPECT_GE(lasted, 1900 * kMillisecond);
  EXPECT_LE(lasted, 3100 * kMillisecond);
  paused.pause(false);
  await_reports();
}

TEST_F(NodeLinks, a_report_has_the_bytes_of_each_replica_and_the_clock) {
  start(kTwoCores);
  produce_bytes(kMiB, partition());
  producer().stop();
  cluster().run_for(2500 * kMillisecond);
  const catalog::NodeReport* const report = broker_of(follower(0)).report_of(leader().node());
  ASSERT_NE(report, nullptr);
  std::uint64_t stored = 0;
  for (const replica::Partition* const each : leader().group(group())->partitions())
    stored += each->stored_bytes();
  EXPECT_GT(stored, kMiB);
  EXPECT_EQ(std::ranges::find(report->replicas, group(), &catalog::ReportedReplica::group)->bytes, stored);
  EXPECT_EQ(report->load_percent.size(), kTwoCores.cores);
  EXPECT_LE(std::abs(report->wall_ms - broker_of(leader()).context().env().clock.wall_ms()), 1100);
}

}  // namespace
}  // namespace esc::failover
