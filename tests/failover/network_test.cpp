// Machines that fall silent and links that fail, and the settings that decide when the others notice.
#include "fixture.h"

namespace esc::failover {
namespace {

void set_timeouts(shard::ShardOptions& options, Nanos heartbeat_ms, Nanos min_ms, Nanos max_ms) {
  options.group.timeouts.heartbeat_interval = heartbeat_ms * kMillisecond;
  options.group.timeouts.election_timeout_min = min_ms * kMillisecond;
  options.group.timeouts.election_timeout_max = max_ms * kMillisecond;
}

TEST_P(Failover, the_followers_of_a_silent_leader_elect_another_after_the_election_timeout) {
  start();
  Host& silent = leader();
  silent.crash(sim::CrashKind::power);
  const Nanos outage = await_successor(silent);
  EXPECT_GE(outage, (250 - 50) * kMillisecond);
  EXPECT_LE(outage, kSilentFailover);
  producer().await_acknowledgement();
  ASSERT_EQ(producer().failures().size(), 1u);
  const Response& hung = producer().failures()[0];
  EXPECT_EQ(hung.outcome, kNoResponse);
  EXPECT_EQ(hung.received_at - hung.sent_at, Producer::kRequestTimeout);
}

class FailoverOfLinks : public Failover {
 protected:
  // The links of the leader have just failed. Clients still reach it.
  void expect_replacement(Host& old_leader) {
    const Nanos cut_at = cluster().now();
    const Request unacknowledged = client().produce(old_leader, partition());
    EXPECT_LE(await_successor(old_leader), kSilentFailover);
    cluster().run_until("the old leader steps down", [&] { return !old_leader.group(group())->leading(); });
    EXPECT_LE(cluster().now() - cut_at, kSilentFailover);
    EXPECT_EQ(client().await(unacknowledged).outcome, "NOT_LEADER_OR_FOLLOWER");
    producer().await_acknowledgement();
    const Term new_term = term();
    cluster().network().unblock_all();
    await_healthy();
    EXPECT_EQ(term().value(), new_term.value());
  }
};
INSTANTIATE_TEST_SUITE_P(Seeds, FailoverOfLinks, testing::ValuesIn(kSeeds));

TEST_P(FailoverOfLinks, a_leader_that_is_cut_off_is_replaced_and_its_unacknowledged_records_are_dropped) {
  start();
  Host& old_leader = leader();
  producer().stop();
  const std::int64_t end = fetch(old_leader).high_watermark;
  block_from(old_leader);
  block_to(old_leader);
  producer().start(old_leader);
  expect_replacement(old_leader);
  // The first record of the new leader has the offset that the old one had given to another record.
  const auto& acknowledged = producer().acknowledgements();
  EXPECT_NE(acknowledged.at(static_cast<std::size_t>(end)).node, old_leader.number());
  EXPECT_EQ(acknowledged.at(static_cast<std::size_t>(end)).offset, end);
}

TEST_P(FailoverOfLinks, a_leader_that_cannot_send_is_replaced) {
  start();
  block_from(leader());
  expect_replacement(leader());
}

TEST_P(FailoverOfLinks, a_leader_that_cannot_receive_is_replaced) {
  start();
  block_to(leader());
  expect_replacement(leader());
}

TEST_P(Failover, a_client_that_knows_only_the_cut_off_node_is_sent_elsewhere) {
  start();
  producer().stop();
  Host& cut_off = leader();
  const Nanos cut_at = cluster().now();
  block_from(cut_off);
  block_to(cut_off);
  Response last;
  do {
    last = metadata(cut_off);
    cluster().run_for(100 * kMillisecond);
  } while (client().connected(cut_off) && cluster().now() - cut_at < 3 * kSecond);
  EXPECT_GE(cluster().now() - cut_at, kSecond);
  EXPECT_LE(cluster().now() - cut_at, 2 * kSecond);
  EXPECT_EQ(last.outcome, "LEADER_NOT_AVAILABLE");
  EXPECT_EQ(last.brokers.size(), 3u);
}

// The cut lasts longer than the two seconds after which the nodes close their connections.
TEST_P(FailoverTwice, a_follower_that_is_cut_off_and_returns_causes_no_election) {
  start();
  const Host& cut_off = follower(0);
  block_from(cut_off);
  block_to(cut_off);
  cluster().run_for(2600 * kMillisecond);
  EXPECT_FALSE(leader().group(group())->linked(cut_off.node()));
  cluster().network().unblock_all();
  await_healthy();
  cluster().run_for(kSilentFailover);
  expect_undisturbed_clients();
}

TEST_P(Failover, shorter_election_timeouts_shorten_the_outage) {
  start([](const Host&, shard::ShardOptions& options) { set_timeouts(options, 20, 100, 180); });
  Host& silent = leader();
  silent.crash(sim::CrashKind::power);
  EXPECT_LE(await_successor(silent), (180 + 2 * 20) * kMillisecond + kElection);
  producer().await_acknowledgement();
  cluster().run_for(kSilentFailover);
}

TEST_P(FailoverTwice, longer_election_timeouts_tolerate_a_longer_pause) {
  start([](const Host&, shard::ShardOptions& options) { set_timeouts(options, 50, 800, 1000); });
  const Term before = term();
  leader().pause(true);
  cluster().run_for(700 * kMillisecond);
  leader().pause(false);
  producer().await_acknowledgement();
  EXPECT_EQ(term().value(), before.value());
}

// The new heartbeat interval is longer than the old election timeouts, so the other order would cause
// elections. Each restart may move the leadership once.
TEST_F(FailoverOnce, raising_election_timeouts_before_the_heartbeat_causes_no_other_election) {
  start({});
  producer().stop();
  for (const Nanos heartbeat_ms : {50, 450}) {
    cluster().configure = [=](const Host&, shard::ShardOptions& options) {
      set_timeouts(options, heartbeat_ms, 2500, 3000);
      options.group.rebalance_after = 0;
    };
    for (const auto& host : cluster().nodes()) {
      const std::uint64_t expected = term().value() + (host.get() == &leader() ? 1 : 0);
      host->terminate();
      await_exit(*host);
      host->boot();
      await_healthy();
      cluster().run_for(2 * kSilentFailover);
      EXPECT_EQ(term().value(), expected);
    }
  }
}

}  // namespace
}  // namespace esc::failover
