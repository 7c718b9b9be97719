#include "planned_cluster.h"

namespace esc::catalog {
namespace {

using Code = wire::ErrorCode;

class Planning : public testing::Test, protected PlannedCluster {
 protected:
  explicit Planning(std::uint32_t racks = 0) : PlannedCluster(3, racks) {}

  // Grows a cluster of three nodes that has data.
  void grow_to(std::uint32_t nodes, std::uint64_t partition_size = 8 * kGiB) {
    create("orders", 36, partition_size);
    ASSERT_EQ(set_factor(3), Code::none);
    while (machines.size() < nodes) add_node();
    const Plan last = settle();
    ASSERT_EQ(last.activity, "");
    ASSERT_TRUE(last.obstacles.empty());
    steps.clear();
    copied_bytes = 0;
  }
  std::ptrdiff_t steps_with(std::string_view text) {
    return std::ranges::count_if(steps, [text](const std::string& step) { return step.contains(text); });
  }
  static bool has_obstacle(const Plan& plan, std::string_view text) {
    return std::ranges::any_of(plan.obstacles,
                               [text](const std::string& each) { return each.contains(text); });
  }
  static NodeId node(std::uint32_t number) { return NodeId(number); }
  // An empty `factor` removes the topic's own.
  Code set_topic_factor(const std::string& topic, const std::string& factor, bool confirms = false) {
    SettingsChange wanted{
        .changes = {{factor.empty() ? ConfigChange::Operation::remove : ConfigChange::Operation::set,
                     std::string(kTopicFactorKey), factor}}};
    if (confirms) wanted.changes.push_back({.key = std::string(kReduceReplicasKey), .value = "true"});
    return submit(ConfigureTopic{topic, wanted});
  }
  // Returns the numbers of replicas that the topic's partitions have.
  std::set<std::size_t> replica_counts(const std::string& topic) const {
    std::set<std::size_t> counts;
    for (const PartitionAssignment& partition : catalog.find(topic)->partitions)
      counts.insert(placed(partition.group).size());
    return counts;
  }
};

class PlanningInRacks : public Planning {
 protected:
  PlanningInRacks() : Planning(3) {}
};

// --- the replication factor ---

TEST_F(Planning, nothing_moves_without_a_factor_or_without_spare_nodes) {
  create("orders", 36, 200 * kGiB);
  ASSERT_EQ(set_factor(5), Code::none);
  add_node();
  settle_after_delay();
  ASSERT_EQ(configure({{ConfigChange::Operation::remove, std::string(kReplicationFactorKey), ""}}),
            Code::none);
  while (machines.size() < 7) add_node();
  settle_after_delay();
  EXPECT_EQ(steps, std::vector<std::string>());
  EXPECT_TRUE(catalog.placements().empty());
}

TEST_F(Planning, the_factor_is_3_or_5_for_the_whole_cluster) {
  for (const std::size_t factor : {0U, 1U, 4U, 7U}) EXPECT_EQ(set_factor(factor), Code::invalid_config);
  const SettingsChange three{.changes = {{.key = std::string(kReplicationFactorKey), .value = "3"}}};
  EXPECT_EQ(submit(ConfigureOwner{settings_owner(node(1)), three}), Code::invalid_config);
  EXPECT_EQ(set_factor(3), Code::none);
  EXPECT_EQ(submit(ConfigureOwner{settings_of_all_nodes(), {.replaces_all = true}}), Code::none);
  EXPECT_EQ(catalog.settings_of(settings_of_all_nodes()), (Settings{{"default.replication.factor", "3"}}));
}

TEST_F(Planning, fewer_replicas_need_a_confirmation_also_if_the_files_ask_for_them) {
  add_node();
  add_node();
  create("orders", 12, kGiB);
  for (auto& [id, machine] : machines) machine.file_factor = 3;
  EXPECT_TRUE(has_obstacle(settle(), "to confirm, run esctl balance --replicas 3"));
  EXPECT_EQ(configure({{.key = std::string(kReplicationFactorKey), .value = "3"}}), Code::invalid_config);
  ASSERT_EQ(submit(CreateTopic{.topic = "safe", .settings = {{"min.insync.replicas", "4"}}}), Code::none);
  EXPECT_EQ(set_factor(3), Code::invalid_config);
  ASSERT_EQ(submit(DeleteTopic{.topic = "safe"}), Code::none);
  ASSERT_EQ(set_factor(3), Code::none);
  copied_bytes = 0;
  EXPECT_TRUE(settle().obstacles.empty());
  for (const RaftGroupId id : groups()) EXPECT_EQ(placed(id).size(), id.value() < 3 ? 5U : 3U);
  EXPECT_LE(copied_bytes, 2 * kGiB) << "the planner should drop the replicas that it does not need";
}

TEST_F(Planning, the_factor_of_the_files_counts_when_all_nodes_agree) {
  machines[node(1)].file_factor = machines[node(2)].file_factor = 3;
  EXPECT_TRUE(has_obstacle(settle(), "differs between the configuration files"));
  machines[node(3)] = {.file_factor = 3, .up = false};
  EXPECT_TRUE(settle().activity.contains("when all nodes are up"));
  EXPECT_EQ(replication_factor(catalog), 0U);
  machines[node(3)].up = true;
  settle();
  EXPECT_EQ(replication_factor(catalog), 3U);
}

TEST_F(Planning, new_topics_avoid_the_reserved_raft_groups) {
  grow_to(6);
  create("later", 12);
  create("__esctl_canary", 9);
  for (const RaftGroupId id : groups()) {
    EXPECT_EQ(catalog.contents(id).partitions == 0, id.value() < 3);
    EXPECT_EQ(std::ranges::count(catalog.find("__esctl_canary")->partitions, id, &PartitionAssignment::group),
              1);
  }
}

// --- the replication factor of a topic ---

using Counts = std::set<std::size_t>;

TEST_F(PlanningInRacks, a_topic_gets_its_own_factor_and_only_that_topic_is_copied) {
  grow_to(6);
  create("payments", 12, kGiB);
  options.balances = false;
  ASSERT_EQ(set_topic_factor("payments", "5"), Code::none);
  EXPECT_TRUE(settle().obstacles.empty());
  EXPECT_EQ(replica_counts("payments"), Counts{5});
  EXPECT_EQ(replica_counts("orders"), Counts{3});
  EXPECT_EQ(copied_bytes, 2 * 12 * kGiB);

  const std::size_t before = groups().size();
  create("later", 24);
  ASSERT_EQ(submit(CreateTopic{.topic = "five", .partitions = 24, .replication_factor = 5}), Code::none);
  ASSERT_EQ(submit(AddPartitions{"payments", 24}), Code::none);
  ASSERT_EQ(submit(ConfigureTopic{"payments", {.replaces_all = true}}), Code::none);
  settle();
  EXPECT_EQ(groups().size(), before) << "new partitions should go to the Raft groups with their factor";
  EXPECT_EQ(replica_counts("later"), Counts{3});
  EXPECT_EQ(replica_counts("payments"), Counts{5});

  options.balances = true;
  EXPECT_EQ(set_topic_factor("payments", "3"), Code::policy_violation);
  EXPECT_EQ(set_topic_factor("payments", ""), Code::policy_violation);
  ASSERT_EQ(set_topic_factor("payments", "", true), Code::none);
  settle();
  EXPECT_EQ(replica_counts("payments"), Counts{3});
  EXPECT_EQ(replica_counts("five"), Counts{5});
}

TEST_F(Planning, the_first_topic_with_a_higher_factor_has_its_replicas_at_once) {
  grow_to(9);
  EXPECT_EQ(submit(CreateTopic{.topic = "six", .replication_factor = 6}), Code::invalid_replication_factor);
  EXPECT_TRUE(message.starts_with("a topic can have at most 5 replicas")) << message;
  EXPECT_EQ(submit(CreateTopic{.topic = "__five", .replication_factor = 5}),
            Code::invalid_replication_factor);
  ASSERT_EQ(submit(CreateTopic{.topic = "four", .partitions = 6, .replication_factor = 4}), Code::none);
  EXPECT_EQ(replica_counts("four"), Counts{5});
  settle();
  EXPECT_EQ(replica_counts("four"), Counts{5});
  EXPECT_EQ(catalog.contents(RaftGroupId(0)).partitions, 0U);
}

TEST_F(Planning, a_topic_with_a_lower_factor_does_not_take_replicas_from_others) {
  grow_to(6);
  ASSERT_EQ(set_factor(5), Code::none);
  create("__heartbeats", 9);
  ASSERT_EQ(submit(DeleteTopic{.topic = "orders"}), Code::none);
  ASSERT_EQ(submit(CreateTopic{.topic = "logs", .partitions = 6, .replication_factor = 1}), Code::none);
  ASSERT_EQ(submit(CreateTopic{
                .topic = "safe", .replication_factor = 3, .settings = {{"min.insync.replicas", "4"}}}),
            Code::none);
  settle();
  EXPECT_EQ(replica_counts("logs"), Counts{3});
  EXPECT_EQ(replica_counts("safe"), Counts{5});
  EXPECT_EQ(replica_counts("__heartbeats"), Counts{5});
}

TEST_F(Planning, an_impossible_factor_of_a_topic_is_rejected) {
  create("early", 3);
  EXPECT_EQ(set_topic_factor("early", "3"), Code::invalid_config);
  EXPECT_TRUE(message.contains("esctl balance --replicas 3")) << message;
  grow_to(4);
  EXPECT_EQ(set_topic_factor("orders", "5"), Code::invalid_config);
  add_node();
  create("__internal", 1);
  for (const char* value : {"0", "4", "7", "five", "99999999999999999999"})
    EXPECT_EQ(set_topic_factor("orders", value), Code::invalid_config) << value;
  EXPECT_EQ(set_topic_factor("__internal", "5"), Code::invalid_config);
  ASSERT_EQ(submit(CreateTopic{
                .topic = "safe", .replication_factor = 5, .settings = {{"min.insync.replicas", "4"}}}),
            Code::none);
  EXPECT_EQ(set_topic_factor("safe", "3", true), Code::invalid_config);
  settle();
  EXPECT_TRUE(drain(node(5)).starts_with("a topic has the replication factor 5"));
}

TEST_F(Planning, a_raft_group_that_cannot_split_gets_the_higher_factor_as_a_whole) {
  grow_to(6, 0);
  create("payments", 12);
  for (auto& [id, machine] : machines) machine.disk = 400 * kMiB;
  ASSERT_EQ(set_topic_factor("payments", "5"), Code::none);
  EXPECT_TRUE(has_obstacle(settle(), "cannot be split"));
  EXPECT_EQ(replica_counts("payments"), Counts{5});
}

TEST_F(Planning, a_loaded_catalog_has_the_same_contents) {
  grow_to(6);
  ASSERT_EQ(submit(CreateTopic{.topic = "five", .partitions = 7, .replication_factor = 5}), Code::none);
  create("deleted", 9);
  settle();
  ASSERT_EQ(submit(AddPartitions{"five", 9}), Code::none);
  ASSERT_EQ(set_topic_factor("orders", "3"), Code::none);
  ASSERT_EQ(submit(DeleteTopic{.topic = "deleted"}), Code::none);
  std::vector<std::byte> saved;
  catalog.save(saved);
  Catalog loaded = catalog;
  ASSERT_TRUE(loaded.load(saved));
  for (const RaftGroupId id : groups()) {
    EXPECT_EQ(loaded.contents(id).partitions, catalog.contents(id).partitions);
    EXPECT_EQ(loaded.contents(id).by_factor, catalog.contents(id).by_factor);
  }
}

// --- growing and shrinking ---

TEST_F(PlanningInRacks, nine_nodes_store_a_third_each_and_only_that_is_copied) {
  create("orders", 36, 8 * kGiB);
  ASSERT_EQ(set_factor(3), Code::none);
  while (machines.size() < 9) add_node();
  EXPECT_EQ(settle().activity, "");
  const std::uint64_t total = 36 * 8 * kGiB;
  EXPECT_EQ(copied_bytes, 2 * total);
  EXPECT_EQ(groups().size(), 12U);
  for (RaftGroupId id(3); id.value() < 12; ++id) EXPECT_EQ(bytes(id), total / 9);
  EXPECT_EQ(leaders().size(), 9U);
  for (const auto& [id, machine] : machines) EXPECT_EQ(bytes_on(id), total / 3);
}

TEST_F(PlanningInRacks, three_nodes_that_share_only_two_raft_groups_get_a_third_to_lead) {
  grow_to(9);
  options.balances = false;
  const std::vector<std::vector<std::uint32_t>> placements = {
      {5, 9, 7}, {7, 5, 9}, {2, 6, 1}, {6, 4, 8}, {3, 4, 2}, {8, 3, 1}, {1, 3, 2}, {4, 2, 6}, {4, 8, 6}};
  RaftGroupId id(3);
  for (const std::vector<std::uint32_t>& numbers : placements) {
    ASSERT_EQ(submit(MoveReplicas{id, Nodes(numbers.begin(), numbers.end())}), Code::none);
    ++id;
  }
  // With these sizes, the load gives no reason for a move.
  const std::array<std::uint64_t, 9> sizes = {3, 3, 2, 2, 2, 3, 1, 1, 1};
  for (const PartitionAssignment& partition : catalog.find("orders")->partitions)
    partition_bytes[partition.id] = sizes.at(partition.group.value() - 3) * 8 * kGiB;
  settle(3600 * kSecond);
  options.balances = true;
  EXPECT_EQ(settle().activity, "");
  ASSERT_FALSE(steps.empty());
  EXPECT_TRUE(steps.front().contains("(leader balance)")) << steps.front();
  EXPECT_EQ(leaders().size(), 9U);
  EXPECT_EQ(groups().size(), 12U);
}

// The sizes and places of the Raft groups depend on how far the planner gets between two additions.
TEST(PlanningOfGrowth, gives_each_of_nine_nodes_a_raft_group_to_lead_at_any_pace) {
  // With seed 407, a node must give up its leadership for a while.
  for (std::uint64_t seed = 401; seed <= 430 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Prng prng(seed);
    PlannedCluster cluster(3, 3);
    cluster.create("orders", 18);
    for (auto& [id, bytes] : cluster.partition_bytes) bytes = prng.below(kMiB);
    ASSERT_EQ(cluster.set_factor(3), Code::none);
    while (cluster.machines.size() < 9) {
      cluster.add_node();
      for (std::uint64_t rounds = prng.below(12); rounds > 0; --rounds) {
        cluster.plan();
        cluster.advance();
      }
    }
    cluster.settle();
    EXPECT_EQ(cluster.groups().size(), 12U);
    EXPECT_EQ(cluster.leaders().size(), 9U);
    for (const auto& [node, machine] : cluster.machines) {
      std::uint32_t partitions = 0;
      for (const RaftGroupId id : cluster.groups())
        partitions += cluster.has(id, node) ? cluster.catalog.contents(id).partitions : 0;
      EXPECT_LE(partitions, 0.4 * 18) << "node " << node.value();
    }
  }
}

TEST_F(Planning, a_node_receives_and_sends_one_balancing_copy_at_a_time) {
  grow_to(8);
  const NodeId added = add_node();
  machines[added].receives = false;
  settle();
  EXPECT_EQ(std::ranges::count_if(groups(), [&](RaftGroupId id) { return is_placed(catalog, id, added); }),
            1);
}

TEST_F(Planning, a_larger_disk_gets_more) {
  grow_to(6, 64 * kGiB);
  machines[node(6)].disk = kDisk * 3 / 2;
  settle_after_delay();
  EXPECT_GT(bytes_on(node(6)), bytes_on(node(1)) * 5 / 4);
}

TEST_F(Planning, several_nodes_drain_without_copies_to_each_other) {
  grow_to(9);
  std::uint64_t held = 0;
  for (std::uint32_t number = 6; number <= 9; ++number) {
    held += bytes_on(node(number));
    ASSERT_EQ(drain(node(number)), "");
  }
  EXPECT_EQ(submit(MoveReplicas{RaftGroupId(3), {node(1), node(2), node(9)}}),
            Code::invalid_replica_assignment);
  EXPECT_EQ(configure({{ConfigChange::Operation::remove, std::string(kReplicationFactorKey), ""}}),
            Code::invalid_config);
  options.balances = false;
  settle();
  EXPECT_EQ(catalog.nodes().nodes.size(), 5U);
  EXPECT_TRUE(catalog.draining().empty());
  EXPECT_EQ(copied_bytes, held);
  EXPECT_EQ(steps_with("(decommission)"), std::ssize(steps));
}

TEST_F(Planning, a_drain_that_cannot_complete_is_rejected) {
  grow_to(4);
  machines[node(1)].disk = bytes_on(node(1)) + kGiB;
  EXPECT_TRUE(drain(node(4)).contains("has disk space"));
  machines[node(1)] = {.up = false};
  EXPECT_TRUE(drain(node(4)).contains("no other node is up"));
  EXPECT_EQ(drain(node(1)), "");
  EXPECT_TRUE(drain(node(2)).contains("first add one"));
}

// --- failures ---

TEST_F(PlanningInRacks, a_node_is_replaced_in_its_rack_after_the_delay_and_is_used_again_when_it_returns) {
  grow_to(9);
  machines[node(4)].up = false;
  EXPECT_TRUE(settle(options.balance_delay / 4).activity.starts_with("node 4 is down"));
  EXPECT_TRUE(steps.empty());
  EXPECT_TRUE(has_obstacle(settle_after_delay(), "node 4 is down and has no replicas"));
  EXPECT_EQ(groups_on(node(4)), 0);
  EXPECT_EQ(bytes_on(node(1)) + bytes_on(node(7)), 36 * 8 * kGiB);
  machines[node(4)].up = true;
  settle();
  EXPECT_GT(bytes_on(node(4)), 10 * 8 * kGiB);
}

TEST_F(PlanningInRacks, a_rack_that_is_down_waits_for_the_operator) {
  grow_to(6);
  machines[node(1)].up = machines[node(4)].up = false;
  EXPECT_TRUE(has_obstacle(settle_after_delay(), "all nodes in the rack of node 1 are down"));
  EXPECT_TRUE(steps.empty());
  ASSERT_EQ(drain(node(1)), "");
  ASSERT_EQ(drain(node(4)), "");
  EXPECT_TRUE(settle().obstacles.empty());
  EXPECT_EQ(catalog.nodes().nodes.size(), 4U);
}

TEST_F(Planning, a_raft_group_without_a_majority_keeps_its_nodes) {
  grow_to(9);
  const RaftGroupId lost(5);
  const Nodes before = placed(lost);
  machines[before[0]].up = machines[before[1]].up = false;
  settle_after_delay();
  EXPECT_EQ(placed(lost), before);
}

TEST_F(Planning, a_stalled_move_returns_to_the_node_that_has_the_data) {
  grow_to(6);
  const RaftGroupId id(4);
  const Nodes before = placed(id);
  Nodes wanted = before;
  wanted[2] = add_node();
  machines[wanted[2]].receives = options.balances = false;
  ASSERT_EQ(submit(MoveReplicas{id, wanted}), Code::none);
  settle(options.balance_delay / 4);
  EXPECT_EQ(placed(id), wanted);
  settle_after_delay();
  EXPECT_EQ(placed(id), before);
  EXPECT_EQ(catalog.placement(id)->reason, MoveReason::stalled);
}

TEST_F(Planning, the_shortest_delay_does_not_cancel_a_move_that_is_about_to_begin) {
  grow_to(6);
  options.balance_delay = kSecond;
  const RaftGroupId id(4);
  Nodes wanted = placed(id);
  wanted[2] = add_node();
  machines[wanted[2]].receives = options.balances = false;
  ASSERT_EQ(submit(MoveReplicas{id, wanted}), Code::none);
  plan();
  advance(2 * kSecond);
  plan();
  EXPECT_EQ(steps_with("(stalled"), 0);
  advance(2 * kSecond);
  plan();
  EXPECT_GT(steps_with("(stalled"), 0);
}

TEST_F(Planning, a_node_to_which_copies_stall_is_reported_and_avoided_until_it_restarts) {
  grow_to(8);
  const NodeId added = add_node();
  machines[added].receives = false;
  machines[node(2)].up = false;
  EXPECT_TRUE(has_obstacle(settle_after_delay(), "copies to node 9 have stalled"));
  EXPECT_EQ(groups_on(node(2)), 0);
  EXPECT_TRUE(std::ranges::none_of(groups(), [&](RaftGroupId id) { return is_placed(catalog, id, added); }));
  machines[added].up = false;
  plan();
  machines[added] = {};
  settle();
  EXPECT_GT(groups_on(added), 0);
}

TEST_F(Planning, a_replica_that_stays_out_of_sync_delays_the_moves_but_does_not_prevent_them) {
  create("orders", 36, 8 * kGiB);
  ASSERT_EQ(set_factor(3), Code::none);
  machines[node(2)].in_sync = false;
  add_node();
  EXPECT_TRUE(settle().activity.contains("not in sync"));
  settle_after_delay();
  EXPECT_GT(groups_on(node(4)), 0);
}

TEST_F(Planning, a_higher_factor_applies_while_balancing_is_off) {
  grow_to(6);
  options.balances = false;
  ASSERT_EQ(set_factor(5), Code::none);
  settle();
  for (const RaftGroupId id : groups()) EXPECT_EQ(placed(id).size(), 5U);
}

TEST_F(Planning, a_split_whose_voter_has_died_finishes) {
  grow_to(6);
  const RaftGroupId parent(3);
  ASSERT_EQ(submit(SplitRaftGroup{parent, RaftGroupId(9)}), Code::none);
  const NodeId dead = placed(parent).back();
  machines[dead].up = false;
  settle_after_delay();
  EXPECT_EQ(catalog.split(), nullptr);
  EXPECT_EQ(groups_on(dead), 0);
}

TEST_F(Planning, nothing_moves_while_the_catalog_lacks_a_reported_raft_group) {
  ASSERT_EQ(set_factor(3), Code::none);
  add_node();
  ClusterReports reported = reports();
  reported[node(1)].led.push_back({.group = RaftGroupId(3), .term = Term(70'000)});
  const Plan paused = Planner().plan({catalog, options, reported});
  EXPECT_FALSE(paused.step);
  EXPECT_TRUE(has_obstacle(paused, "has lost Raft group 3"));
}

// --- operators' choices ---

TEST_F(PlanningInRacks, a_manual_move_keeps_the_factor_and_stays_for_an_hour) {
  grow_to(9);
  const RaftGroupId id(4);
  const Nodes one_rack{node(1), node(4), node(7)};
  EXPECT_EQ(submit(MoveReplicas{id, {node(1), node(2), node(3), node(4)}}), Code::invalid_replica_assignment);
  ASSERT_EQ(submit(MoveReplicas{id, one_rack}), Code::none);
  settle(15 * 60 * kSecond);
  EXPECT_EQ(placed(id), one_rack);
  settle(3600 * kSecond);
  EXPECT_EQ(steps_with("(rack)"), 2);
}

TEST_F(Planning, a_chosen_leader_stays) {
  grow_to(6);
  const RaftGroupId id = catalog.find("orders")->partitions[0].group;
  Nodes order = placed(id);
  std::ranges::reverse(order);
  ASSERT_EQ(submit(ChooseLeader{"orders", 0, order}), Code::none);
  settle();
  EXPECT_EQ(replicas_of(catalog, catalog.nodes().nodes, id), order);
}

// --- splits ---

TEST_F(Planning, a_raft_group_above_an_eighth_of_a_disk_splits_after_the_delay) {
  grow_to(6, 100 * kGiB);
  EXPECT_EQ(groups().size(), 9U);
  settle_after_delay();
  for (const RaftGroupId id : groups()) EXPECT_LE(bytes(id), kDisk / 8);
}

TEST_F(Planning, a_split_that_lacks_disk_space_is_an_obstacle) {
  create("orders", 36);
  machines[node(1)].disk = 400 * kMiB;
  ASSERT_EQ(set_factor(3), Code::none);
  add_node();
  machines[node(2)].disk = machines[node(3)].disk = 400 * kMiB;
  EXPECT_TRUE(has_obstacle(settle(), "less than 512 MiB"));
}

TEST_F(Planning, a_busy_core_splits_its_raft_group_only_while_another_core_is_unused) {
  create("orders", 36);
  for (auto& [id, machine] : machines) machine.load = {90, 10, 10, 0};
  options.automatic_group_count = false;
  settle_after_delay();
  options.automatic_group_count = true;
  settle(options.balance_delay / 4);
  EXPECT_EQ(groups().size(), 3U);
  settle_after_delay();
  EXPECT_EQ(steps, std::vector<std::string>{"Raft group 0 splits, because its core is busy"});
  EXPECT_TRUE(is_on_all_nodes(catalog, RaftGroupId(3)));
}

}  // namespace
}  // namespace esc::catalog
