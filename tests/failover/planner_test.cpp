// The planner's rules that the seeds of escsim do not reach: stalled copies, disk space, disk sizes and busy
// cores. Each script also runs with an injected bug.
#include "esc/broker/process_inspector.h"
#include "move_fixture.h"

namespace esc::failover {
namespace {

constexpr Nanos kBalanceDelay = kSecond;

// Node 3 fails, and nodes 4 and 5 can take its replica of Raft group 1. Node 4 is the first choice.
class PlannedRepair : public ReplicaMove {
 protected:
  void start() {
    ReplicaMove::start([](const Host&, shard::ShardOptions& options) {
      options.broker.replication_factor = 3;
      options.broker.balances = false;
      options.broker.balance_delay = kBalanceDelay;
    });
  }
  void await_choice() {
    node(3).crash(sim::CrashKind::power);
    cluster().run_until("the repair begins",
                        [this] { return !node(2).placement(group()).includes(NodeId(3)); });
  }
  void await_replica_on_node_5() {
    cluster().run_until("node 5 has the replica", [this] { return voters() == Nodes{1, 2, 5}; });
  }
  void stall_the_target() {
    start();
    node(4).stall_disk(cluster().now() + 60 * kSecond, "group-1");
    await_choice();
    ASSERT_TRUE(node(2).placement(group()).includes(NodeId(4)));
    await_replica_on_node_5();
  }
  void fill_the_first_choice() {
    start();
    node(4).files().report_space({.total_bytes = 100 * kGiB, .free_bytes = 100 * kMiB});
    await_choice();
    ASSERT_FALSE(node(2).placement(group()).includes(NodeId(4)));
    await_replica_on_node_5();
  }
};

TEST_F(PlannedRepair, a_stalled_repair_continues_on_another_node) {
  stall_the_target();
}

TEST_F(PlannedRepair, a_repair_that_stays_stalled_is_detected) {
  expect_detection(catalog::InjectedBug::stalled_copy_kept, "node 5 has the replica",
                   [this] { stall_the_target(); });
}

TEST_F(PlannedRepair, a_repair_avoids_a_node_without_disk_space) {
  fill_the_first_choice();
}

TEST_F(PlannedRepair, a_repair_to_a_node_without_disk_space_is_detected) {
  expect_detection(catalog::InjectedBug::free_space_ignored, "includes(NodeId(4))",
                   [this] { fill_the_first_choice(); });
}

// The CPU clocks of a simulated node whose cores never rest.
class BusyCores final : public broker::ProcessInspector {
 public:
  explicit BusyCores(std::function<Nanos()> now) : now_(std::move(now)) {}

  [[nodiscard]] wire::NodeStatusResponse::Core describe_core(CoreId) const override {
    return {.cpu_us = now_() / kMicrosecond};
  }
  void describe_process(wire::NodeStatusResponse&) const override {}
  [[nodiscard]] std::string document(std::int32_t, std::span<const std::int32_t>) const override {
    return {};
  }
  [[nodiscard]] bool reserve_report() const override { return false; }
  [[nodiscard]] flight::Report slow_requests(const flight::Query&) const override { return {}; }
  [[nodiscard]] std::vector<flight::BudgetUse> budgets() const override { return {}; }
  void set_budgets(std::vector<flight::BudgetUse>) const override {}

 private:
  std::function<Nanos()> now_;
};

class PlannedSplit : public ClusterTest {
 protected:
  static constexpr std::int32_t kPartitions = 8;

  // Bootstraps one Raft group, and creates a topic when the cluster has `groups` of them.
  void boot(std::uint32_t nodes, std::uint32_t cores, std::uint32_t groups) {
    nodes_.emplace(ClusterOptions{.nodes = nodes, .cores = cores, .groups = 6, .later_groups = 5});
    nodes_->configure = [this](const Host&, shard::ShardOptions& options) {
      inject(options);
      options.broker.replication_factor = 3;
      options.broker.balance_delay = kBalanceDelay;
      options.broker.automatic_group_count = busy_;
      options.broker.inspector = busy_ ? &busy_cores_ : nullptr;
    };
    for (const auto& host : nodes_->nodes()) host->boot();
    nodes_->run_until("the Raft groups have leaders", [&] { return led_groups() == groups; }, 30 * kSecond);
    nodes_->run_for(kSecond);  // a Raft group gets no partitions until its split has finished
    KafkaClient client(*nodes_);
    ASSERT_EQ(client.await(client.create_topic(nodes_->node(1), escsim::kTopic, kPartitions)).outcome,
              kSuccess);
    nodes_->run_for(3 * kBalanceDelay);
    ASSERT_EQ(led_groups(), groups);
  }
  [[nodiscard]] std::uint32_t led_groups() const {
    std::uint32_t count = 0;
    while (nodes_->leader(RaftGroupId(count)) != nullptr) ++count;
    return count;
  }
  // Expects exactly one split, and only after the balance delay.
  void expect_one_split() {
    const std::uint32_t before = led_groups();
    EXPECT_GE(nodes_->run_until("the Raft group splits", [&] { return led_groups() > before; }),
              kBalanceDelay);
    nodes_->run_for(5 * kBalanceDelay);
    EXPECT_EQ(led_groups(), before + 1);
  }

  // A split needs 512 MiB of free space, so the disk reports more free space than its size.
  void outgrow_a_disk() {
    ASSERT_NO_FATAL_FAILURE(boot(4, 1, 4));
    const RaftGroupId large(1);
    const Host& leading = *nodes_->leader(large);
    KafkaClient client(*nodes_);
    for (const replica::Partition* const partition : leading.group(large)->partitions()) {
      const TopicPartition to{.index = partition->identity().index};
      for (int i = 0; i < 10; ++i)
        ASSERT_EQ(client.await(client.produce(leading, to, 10 * kKiB)).outcome, kSuccess);
    }
    nodes_->node(4).files().report_space({.total_bytes = kMiB, .free_bytes = kGiB});
    expect_one_split();
  }
  // The operator removes `raft_groups = 1` from the configuration of nodes with two cores.
  void load_the_cores() {
    ASSERT_NO_FATAL_FAILURE(boot(3, 2, 1));
    busy_ = true;
    for (const auto& host : nodes_->nodes()) {
      host->crash(sim::CrashKind::process);
      host->boot();
    }
    nodes_->run_until("the Raft group has a leader", [this] { return led_groups() == 1; });
    expect_one_split();
    for (const auto& host : nodes_->nodes()) {
      for (const auto& core : host->shards()) EXPECT_EQ(core->groups().size(), 1U) << host->name();
    }
  }

  bool busy_ = false;
  BusyCores busy_cores_{[this] { return nodes_->now(); }};
  std::optional<Cluster> nodes_;
};

TEST_F(PlannedSplit, a_raft_group_above_an_eighth_of_a_disk_splits) {
  outgrow_a_disk();
}

TEST_F(PlannedSplit, a_raft_group_that_stays_too_large_is_detected) {
  expect_detection(catalog::InjectedBug::large_group_kept, "the Raft group splits",
                   [this] { outgrow_a_disk(); });
}

TEST_F(PlannedSplit, a_raft_group_on_a_busy_core_splits_until_every_core_has_a_replica) {
  load_the_cores();
}

TEST_F(PlannedSplit, a_core_that_stays_busy_is_detected) {
  expect_detection(catalog::InjectedBug::busy_core_ignored, "the Raft group splits",
                   [this] { load_the_cores(); });
}

}  // namespace
}  // namespace esc::failover
