// Raft group 1 moves between five nodes while a producer writes to it. The fixture checks all records at the
// end.
#include <cerrno>

#include "move_fixture.h"

namespace esc::failover {
namespace {

// Each script also runs with an injected bug.
class ReplicaMoveScript : public ReplicaMove {
 protected:
  void cut_power_at_each_step() {
    start([](const Host& host, shard::ShardOptions& options) {
      options.wal_directory = escsim::directory_of(host.number()) + "/wal-disk";
    });
    producer().stop();
    for (std::uint64_t step = 0; step < 60; step += 2) {
      for (const Nodes& nodes : {Nodes{2, 1, 4}, Nodes{2, 1, 3}}) {
        SCOPED_TRACE(step);
        const bool creates = nodes.back() == 4;
        begin_move(nodes);
        if (!creates)
          cluster().run_until("the replica closes", [this] { return node(4).group(group()) == nullptr; });
        node(4).files().break_after(step);
        cluster().run_for(60 * kMillisecond);
        node(4).crash(sim::CrashKind::power);
        node(4).files().heal();
        node(4).boot();
        ASSERT_TRUE(node(4).running()) << node(4).last_failure();
        await_move();
        EXPECT_EQ(exists(node(4), escsim::directory_of(4) + "/wal-disk/group-1/wal"), creates);
      }
    }
  }
  // A move that cannot end keeps the restored nodes from deleting their replicas.
  void restore_two_former_members() {
    start();
    begin_move(RaftGroupId(0), {4, 5, 2});
    await_move();
    const std::array former = {&node(1), &node(3)};
    for (Host* const host : former) host->copy_disk(host->starts());
    move({2, 4, 5});
    for (Host* const host : former) host->crash(sim::CrashKind::power);
    begin_move({2, 4, 1});
    for (Host* const host : former) {
      cluster().network().block(host->number(), 2);
      cluster().network().block(2, host->number());
      host->put_back_copy();
      host->boot();
    }
    cluster().run_for(2 * kSecond);
    for (const Host* const host : former) {
      ASSERT_NE(host->group(group()), nullptr);
      EXPECT_FALSE(host->group(group())->core().is_leader());
    }
    cluster().network().unblock_all();
    await_move();
    expect_undisturbed_clients();
  }
  void start_seven_of_eight() {
    Cluster eight({.nodes = 8});
    eight.configure = [this](const Host&, shard::ShardOptions& options) {
      inject(options);
      options.broker.replication_factor = 3;
      options.broker.balances = false;
    };
    const auto start_seven_empty = [&eight] {
      for (std::uint32_t number = 1; number <= 7; ++number) eight.node(number).crash(sim::CrashKind::power);
      for (std::uint32_t number = 1; number <= 7; ++number) {
        eight.node(number).replace_disk();
        eight.node(number).boot();
      }
      eight.run_for(2 * kSecond);
    };
    start_seven_empty();
    EXPECT_EQ(eight.leader(RaftGroupId(0)), nullptr);
    eight.node(8).boot();
    eight.run_until("five nodes have the Raft group", [&] { return eight.healthy(); }, 30 * kSecond);
    start_seven_empty();
    EXPECT_EQ(eight.leader(RaftGroupId(0)), nullptr);
  }
};

TEST_F(ReplicaMove, a_move_that_keeps_the_leader_does_not_disturb_clients) {
  start();
  move({2, 4, 5});
  expect_undisturbed_clients();
  EXPECT_EQ(voters(), (Nodes{2, 4, 5}));
  EXPECT_TRUE(exists(node(1), group_directory(node(1)) + ".absent"));
  EXPECT_EQ(produce(node(1)).outcome, "NOT_LEADER_OR_FOLLOWER");
  EXPECT_EQ(metadata(node(1)).leader, 2);
  for (const auto& host : cluster().nodes()) EXPECT_EQ(host->boots(), 1U);
}

TEST_F(ReplicaMove, a_leader_that_moves_away_costs_a_producer_one_retry) {
  start();
  move({4, 5, 3});
  EXPECT_EQ(voters(), (Nodes{3, 4, 5}));
  producer().await_acknowledgement();
  EXPECT_LE(producer().longest_wait(), 2 * Producer::kBackoff + kElection + Producer::kInterval);
  cluster().run_until("the first listed node leads",
                      [this] { return cluster().leader(group()) == &node(4); });
}

TEST_F(ReplicaMove, a_move_replaces_a_voter_that_is_down) {
  start();
  node(3).crash(sim::CrashKind::power);
  begin_move({2, 1, 4});
  await_placement();
  EXPECT_EQ(voters(), (Nodes{1, 2, 4}));
  node(3).boot();
  await_move();
  EXPECT_EQ(cluster().count_log(node(3), "replica_deleted"), 1U);
}

TEST_F(ReplicaMove, the_former_voters_stay_while_a_new_node_is_down) {
  start();
  node(4).crash(sim::CrashKind::power);
  begin_move({2, 1, 4});
  cluster().run_for(3 * kSecond);
  EXPECT_EQ(voters(), (Nodes{1, 2, 3}));
  begin_move({2, 1, 3});
  await_placement();
  node(4).boot();
  await_move();
  expect_undisturbed_clients();
}

TEST_F(ReplicaMove, a_move_to_fewer_nodes_waits_for_a_placed_voter_that_is_down) {
  ClusterTest::start({.nodes = 5, .cores = 2, .groups = 2});
  node(4).crash(sim::CrashKind::power);
  cluster().run_for(kSecond);  // the leader notices it after three heartbeats
  begin_move({2, 1, 4});
  cluster().run_for(3 * kSecond);
  EXPECT_EQ(voters(), (Nodes{1, 2, 3, 4, 5}));
  node(4).boot();
  await_move();
}

TEST_F(ReplicaMove, a_former_member_that_has_missed_several_moves_gets_a_new_replica) {
  start();
  node(3).crash(sim::CrashKind::power);
  for (const Nodes& nodes : {Nodes{2, 4, 5}, Nodes{1, 4, 5}, Nodes{1, 4, 2}}) {
    begin_move(nodes);
    await_placement();
    cluster().run_for(500 * kMillisecond);
  }
  begin_move({1, 4, 3});
  node(3).boot();
  await_move();
  EXPECT_EQ(cluster().count_log(node(3), "replica_deleted"), 1U);
}

TEST_F(ReplicaMove, a_lost_disk_is_replaced_while_raft_group_0_has_no_majority) {
  start();
  for (const std::uint32_t number : {3U, 4U, 5U}) node(number).crash(sim::CrashKind::power);
  cluster().run_until("Raft group 0 has no leader",
                      [this] { return cluster().leader(RaftGroupId(0)) == nullptr; });
  node(3).replace_disk();
  node(3).boot();
  const auto is_voter_again = [this] {
    const raft::Configuration& members = leader().group(group())->core().configuration();
    return members.is_voter(NodeId(3)) && members.incarnation_of(NodeId(3)) == node(3).incarnation(group());
  };
  cluster().run_until("node 3 votes again", is_voter_again);
  EXPECT_EQ(cluster().leader(RaftGroupId(0)), nullptr);
  for (const std::uint32_t number : {4U, 5U}) node(number).boot();
  await_move();
}

TEST_F(ReplicaMove, the_successor_of_a_killed_leader_completes_the_move) {
  start_with_slow_copies();
  begin_move({4, 1, 3});
  cluster().run_for(kSecond);
  ASSERT_EQ(voters(), (Nodes{1, 2, 3}));
  node(2).crash(sim::CrashKind::power);
  await_placement();
  node(2).boot();
  await_move();
  EXPECT_EQ(voters(), (Nodes{1, 3, 4}));
}

TEST_F(ReplicaMove, a_cancelled_copy_does_not_block_the_next_one) {
  start_with_slow_copies();
  begin_move({2, 1, 4});
  cluster().run_for(kSecond);
  ASSERT_EQ(voters(), (Nodes{1, 2, 3}));
  move({2, 1, 3});
  move({2, 1, 4});
  EXPECT_EQ(voters(), (Nodes{1, 2, 4}));
}

TEST_F(ReplicaMove, a_node_with_a_full_disk_gets_its_replica_later) {
  start();
  node(4).files().inject({.kind = io::DiskOp::Kind::write, .path_part = "group-1/wal", .os_error = ENOSPC});
  begin_move({2, 1, 4});
  cluster().run_for(2 * kSecond);
  EXPECT_EQ(cluster().count_log(node(4), "replica_files_failed"), 1U);
  node(4).heal();
  await_move();
  EXPECT_EQ(node(4).boots(), 1U);
}

TEST_F(ReplicaMoveScript, power_may_fail_at_any_step_of_creating_or_deleting_a_replica) {
  cut_power_at_each_step();
}

TEST_F(ReplicaMoveScript, a_deletion_without_a_mark_is_detected) {
  expect_detection(replica::InjectedBug::replica_deleted_without_mark, "running()",
                   [this] { cut_power_at_each_step(); });
}

TEST_F(ReplicaMove, many_moves_of_an_idle_raft_group_do_not_fill_its_configuration_log) {
  start();
  producer().stop();
  for (int round = 0; round < 8; ++round) {
    move({2, 4, 5});
    move({2, 1, 3});
  }
}

TEST_F(ReplicaMoveScript, restored_copies_of_two_former_members_do_not_form_a_majority) {
  restore_two_former_members();
}

TEST_F(ReplicaMoveScript, a_leader_among_restored_former_members_is_detected) {
  expect_detection(replica::InjectedBug::outdated_replica_leads, "Raft group 1",
                   [this] { restore_two_former_members(); });
}

TEST_F(ReplicaMove, a_new_replica_gets_the_least_loaded_core) {
  ClusterTest::start({.nodes = 4, .cores = 2, .groups = 4});
  const auto place = [this](std::uint32_t id, bool on_node_4) {
    begin_move(RaftGroupId(id), {1, 2, on_node_4 ? 4 : 3});
    await_move();
  };
  const auto each_core_has_one = [this] {
    return std::ranges::all_of(node(4).shards(),
                               [](const auto& shard) { return shard->groups().size() == 1; });
  };
  for (const std::uint32_t id : {0U, 1U, 2U, 3U}) place(id, false);
  // Two of these three Raft groups have started on the same core.
  for (const auto& [first, second] : {std::pair(1U, 2U), std::pair(1U, 3U), std::pair(2U, 3U)}) {
    place(first, true);
    place(second, true);
    EXPECT_TRUE(each_core_has_one());
    node(4).crash(sim::CrashKind::power);
    node(4).boot();
    await_move();
    EXPECT_TRUE(each_core_has_one());
    place(first, false);
    place(second, false);
  }
}

TEST_F(ReplicaMoveScript, eight_nodes_bootstrap_only_while_all_of_them_are_empty) {
  start_seven_of_eight();
}

TEST_F(ReplicaMoveScript, a_bootstrap_without_the_eighth_node_is_detected) {
  expect_detection(replica::InjectedBug::bootstrap_by_seven_nodes, "eight.leader",
                   [this] { start_seven_of_eight(); });
}

}  // namespace
}  // namespace esc::failover
