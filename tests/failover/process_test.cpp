// Processes that are killed, paused, stopped and started again.
#include "fixture.h"

namespace esc::failover {
namespace {

constexpr std::string_view kNotLeader = "NOT_LEADER_OR_FOLLOWER";

TEST_P(Failover, the_successor_of_a_killed_leader_is_elected_at_once) {
  start();
  producer().stop();
  cluster().run_for(20 * kMillisecond);
  Host& old_leader = leader();
  old_leader.crash(sim::CrashKind::process);
  cluster().run_for(kRoundTrip / 2);  // the followers see the connections close
  EXPECT_LE(await_successor(old_leader), kElection + kProcessing);
  EXPECT_EQ(produce(leader()).outcome, kSuccess);
}

TEST_P(Failover, a_killed_leader_costs_a_producer_one_retry) {
  start();
  Host& old_leader = leader();
  const Request in_flight = client().produce(old_leader, partition());
  const Index before = old_leader.group(group())->core().last_index();
  const raft::Core& replica = follower(0).group(group())->core();
  cluster().run_until("a follower has the record", [&] { return replica.last_index() > before; });
  old_leader.crash(sim::CrashKind::process);
  // The followers finish the write that they have begun before they vote.
  EXPECT_LE(await_successor(old_leader), kWrite + kElection + kProcessing);
  EXPECT_EQ(client().await(in_flight).outcome, kNoResponse);
  producer().await_acknowledgement();
  EXPECT_EQ(producer().failures().size(), 1u);
  EXPECT_GE(producer().longest_wait(), 100 * kMillisecond);
  EXPECT_LE(producer().longest_wait(), 300 * kMillisecond);
}

// One follower has the longer log and stands first. The other one still trusts the leader and rejects it.
TEST_P(FailoverTwice, a_first_round_without_a_winner_adds_at_most_100_ms) {
  start();
  producer().stop();
  Host& old_leader = leader();
  Host& ahead = follower(0);
  cluster().network().block(old_leader.number(), follower(1).number());
  ASSERT_EQ(produce(old_leader).outcome, kSuccess);
  old_leader.crash(sim::CrashKind::process);
  cluster().run_for(kRoundTrip / 2);
  const Nanos closed_at = cluster().now();
  cluster().run_for(2 * kRoundTrip);
  cluster().network().reset(old_leader.number(), ahead.number() % 3 + 1);
  await_successor(old_leader);
  EXPECT_EQ(&leader(), &ahead);
  EXPECT_GE(cluster().now() - closed_at, 50 * kMillisecond);
  // The second follower has to write the missing record before the first entry of the new leader.
  EXPECT_LE(cluster().now() - closed_at, 100 * kMillisecond + kElection + kWrite + kRoundTrip);
}

TEST_P(FailoverTwice, a_killed_follower_changes_nothing) {
  start();
  follower(0).crash(sim::CrashKind::process);
  cluster().run_for(2 * kSilentFailover);
  expect_undisturbed_clients();
}

TEST_P(FailoverTwice, one_node_of_three_serves_nothing_until_a_second_one_runs) {
  start();
  Host& survivor = leader();
  Host& second = follower(0);
  producer().stop();
  follower(1).crash(sim::CrashKind::process);
  second.crash(sim::CrashKind::process);
  EXPECT_EQ(produce(survivor).outcome, kNotLeader);
  EXPECT_EQ(fetch(survivor).outcome, kNotLeader);
  EXPECT_EQ(metadata(survivor).outcome, "LEADER_NOT_AVAILABLE");
  EXPECT_EQ(produce(survivor).outcome, kNotLeader);
  second.boot();
  // The node with the lower id dials at least every 500 ms.
  const Nanos outage =
      cluster().run_until("a node leads", [&] { return cluster().leader(group()) != nullptr; });
  EXPECT_LE(outage, 500 * kMillisecond + kSilentFailover);
  producer().start(leader());
  producer().await_acknowledgement();
}

TEST_P(Failover, a_short_pause_of_the_leader_causes_no_election) {
  start();
  Host& paused = leader();
  const Term before = term();
  for (int round = 0; round < 3; ++round) {
    paused.pause(true);
    cluster().run_for(199 * kMillisecond);
    paused.pause(false);
    producer().await_acknowledgement();
    cluster().run_for(30 * kMillisecond);
  }
  EXPECT_EQ(term().value(), before.value());
  EXPECT_EQ(producer().failures().size(), 0u);
}

TEST_P(Failover, a_leader_that_was_paused_for_long_acknowledges_nothing_more) {
  start();
  Host& paused = leader();
  ASSERT_EQ(produce(paused).outcome, kSuccess);
  paused.pause(true);
  const Request waiting = client().produce(paused, partition());
  EXPECT_LE(await_successor(paused), kSilentFailover);
  EXPECT_EQ(produce(leader()).outcome, kSuccess);
  EXPECT_EQ(waiting->outcome, "");
  paused.pause(false);
  EXPECT_EQ(client().await(waiting).outcome, kNotLeader);
  EXPECT_FALSE(paused.group(group())->leading());
  producer().await_acknowledgement();
}

TEST_P(FailoverTwice, a_follower_that_was_paused_for_long_causes_no_election) {
  start();
  Host& paused = follower(0);
  paused.pause(true);
  cluster().run_for(kSilentFailover);
  paused.pause(false);
  cluster().run_for(kSilentFailover);
  expect_undisturbed_clients();
}

TEST_P(Failover, a_stopped_leader_hands_over_and_answers_what_is_in_flight) {
  start();
  Host& stopped = leader();
  const Request in_flight = client().produce(stopped, partition());
  const raft::Core& core = stopped.group(group())->core();
  const Index before = core.last_index();
  cluster().run_until("the leader has the record", [&] { return core.last_index() > before; });
  stopped.terminate();
  const Nanos handover = await_successor(stopped);
  EXPECT_LE(handover, 20 * kMillisecond);
  EXPECT_EQ(client().await(in_flight).outcome, kSuccess);
  EXPECT_EQ(metadata(stopped).leader, static_cast<std::int32_t>(leader().number()));
  EXPECT_LE(handover + await_exit(stopped), 500 * kMillisecond);
  EXPECT_EQ(stopped.last_failure(), "");
  producer().await_acknowledgement();
  ASSERT_EQ(producer().failures().size(), 1u);
  EXPECT_EQ(producer().failures()[0].outcome, kNotLeader);
}

TEST_P(FailoverTwice, a_stopped_leader_waits_two_seconds_at_most_for_a_successor) {
  start();
  producer().stop();
  cluster().run_for(20 * kMillisecond);
  Host& stopped = leader();
  // The leader chooses the first of two followers with equal logs.
  Host& chosen = cluster().node(stopped.group(group())->core().peers()[0].node.value());
  chosen.pause(true);
  stopped.terminate();
  cluster().run_for(2 * kSecond + 50 * kMillisecond);
  KafkaClient newcomer(cluster());
  EXPECT_EQ(newcomer.await(newcomer.metadata(stopped, partition())).outcome, kNoResponse);
  EXPECT_LE(await_exit(stopped), 300 * kMillisecond);
  EXPECT_EQ(stopped.last_failure(), "");
  chosen.pause(false);
  await_successor(stopped);
  cluster().run_for(kSilentFailover);
}

TEST_P(FailoverTwice, a_returning_node_catches_up_from_the_log_and_leads_after_five_seconds) {
  start();
  Host& returning = leader();
  returning.crash(sim::CrashKind::process);
  producer().await_acknowledgement();
  produce_bytes(32 * kKiB, partition());
  producer().stop();
  returning.boot();
  EXPECT_LE(await_healthy(), 600 * kMillisecond);
  EXPECT_EQ(cluster().count_log(returning, "snapshot_fetch"), 0u);
  const Nanos caught_up_at = cluster().now();
  Host& deputy = leader();
  cluster().run_for(4800 * kMillisecond);
  ASSERT_EQ(&leader(), &deputy);
  const std::size_t failures = producer().failures().size();
  producer().start(deputy);
  await_successor(deputy);
  EXPECT_EQ(&leader(), &returning);
  // The Raft groups move one after the other, 250 ms apart.
  EXPECT_LE(cluster().now() - caught_up_at, (5000 + 250 * group().value() + 50) * kMillisecond + kElection);
  producer().await_acknowledgement();
  EXPECT_EQ(producer().failures().size(), failures + 1);
}

// The simulated disk is slower than 128 MiB/s, so the test lowers the limit to see it at work.
TEST_F(FailoverOnce, a_node_that_was_away_for_long_catches_up_from_files_at_a_limited_rate) {
  EXPECT_EQ(replica::RaftGroupOptions().copy_bytes_per_second, 128 * kMiB);
  start({}, [](const Host&, shard::ShardOptions& options) {
    options.group.retain_bytes = 16 * kKiB;
    options.broker.copy_bytes_per_second = 64 * kKiB;
  });
  producer().stop();
  Host& returning = follower(0);
  returning.crash(sim::CrashKind::process);
  produce_bytes(256 * kKiB, partition());
  cluster().run_for(3100 * kMillisecond);  // a checkpoint covers all records
  returning.boot();
  const Nanos catching_up = await_healthy();
  EXPECT_GE(cluster().count_log(returning, "snapshot_installed"), 1u);
  // The pause follows each message, so the last one, of 32 KiB at most, costs no time.
  EXPECT_GE(catching_up, 3500 * kMillisecond);
  EXPECT_LE(catching_up, 6 * kSecond);
}

TEST_P(FailoverTwice, a_single_node_replays_its_log_from_the_last_checkpoint) {
  start_nodes(1);
  Host& node = leader();
  for (const sim::CrashKind kind : {sim::CrashKind::process, sim::CrashKind::power}) {
    producer().stop();
    await_checkpoint(node);
    const Index checkpoint = node.group(group())->commit_index();
    produce_bytes(20 * kKiB, partition());
    const Request cut_off = client().produce(node, partition());
    cluster().run_for(kRoundTrip / 2 + kWrite / 2);
    node.crash(kind);
    KafkaClient newcomer(cluster());
    EXPECT_EQ(newcomer.await(newcomer.metadata(node, partition())).outcome, kNoResponse);
    EXPECT_NE(cut_off->outcome, kSuccess);
    client().disconnect(node.number());
    const Nanos booted_at = cluster().now();
    node.boot();
    EXPECT_EQ(node.group(group())->core().log().snapshot_index().value(), checkpoint.value());
    await_healthy();
    EXPECT_LE(cluster().now() - booted_at, 100 * kMillisecond);
    EXPECT_EQ(produce(node).outcome, kSuccess);
  }
}

TEST_P(FailoverTwice, a_power_failure_of_all_nodes_loses_no_acknowledged_record) {
  start();
  produce_bytes(64 * kKiB, partition());
  client().produce(leader(), partition());
  cluster().run_for(kRoundTrip + kWrite / 2);
  for (const auto& host : cluster().nodes()) host->crash(sim::CrashKind::power);
  for (const auto& host : cluster().nodes()) host->boot();
  EXPECT_LE(await_healthy(), 2 * kSilentFailover);
  producer().await_acknowledgement();
}

class FailoverOfLargerClusters : public ClusterTest {
 protected:
  void expect_tolerated_failures(std::uint32_t nodes, std::uint32_t tolerated) {
    start({.seed = nodes, .nodes = nodes});
    for (std::uint32_t failed = 0; failed < tolerated; ++failed) {
      leader().crash(sim::CrashKind::process);
      producer().await_acknowledgement();
    }
    producer().stop();
    Host& last_leader = leader();
    std::size_t index = 0;
    while (!follower(index).running()) ++index;
    Host& one_too_many = follower(index);
    one_too_many.crash(sim::CrashKind::process);
    EXPECT_EQ(produce(last_leader).outcome, kNotLeader);
    EXPECT_EQ(cluster().leader(group()), nullptr);
    one_too_many.boot();
    producer().start(last_leader);
    producer().await_acknowledgement();
  }
};

TEST_F(FailoverOfLargerClusters, four_nodes_survive_one_failure) {
  expect_tolerated_failures(4, 1);
}

TEST_F(FailoverOfLargerClusters, five_nodes_survive_two_failures) {
  expect_tolerated_failures(5, 2);
}

TEST_F(FailoverOfLargerClusters, six_nodes_survive_two_failures) {
  expect_tolerated_failures(6, 2);
}

}  // namespace
}  // namespace esc::failover
