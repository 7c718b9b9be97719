// Random histories of additions, removals, failures and topics. The planner is often interrupted by the next
// event. At the end, it must come to rest in a state that follows all its rules.
#include <cstdlib>
#include <set>

#include "planned_cluster.h"

namespace esc::catalog {
namespace {

class History {
 public:
  History(std::uint64_t seed, std::uint32_t nodes_max)
      : prng_(seed),
        nodes_max_(nodes_max),
        racks_(prng_.chance(1, 3) ? 0 : static_cast<std::uint32_t>(prng_.between(2, 5))),
        cluster_(static_cast<std::uint32_t>(prng_.between(3, std::min(nodes_max, 12U))), racks_) {
    for (auto& [id, machine] : cluster_.machines) machine.file_factor = 3;
    cluster_.settle();
  }

  void run() {
    for (int event = 0; event < 30 && !testing::Test::HasFailure(); ++event) {
      happen();
      for (std::uint64_t rounds = prng_.below(6); rounds > 0; --rounds) {
        cluster_.plan();
        cluster_.advance(prng_.chance(1, 4) ? cluster_.options.balance_delay : kSecond);
      }
    }
    for (auto& [id, machine] : cluster_.machines) machine.up = machine.receives = true;
    cluster_.settle(3600 * kSecond);  // until the planner uses the stalled nodes again
    const Plan last = cluster_.settle_after_delay();
    EXPECT_EQ(last.activity, "");
    EXPECT_EQ(last.obstacles, std::set<std::string>());
    EXPECT_FALSE(Planner().plan({cluster_.catalog, cluster_.options, cluster_.reports(), 0, INT64_MAX}).step)
        << "a new controller disagrees";
    check_groups();
    check_nodes();
  }

 private:
  [[nodiscard]] const std::vector<NodeRecord>& nodes() const {
    return listed_nodes(cluster_.catalog, cluster_.options);
  }

  void happen() {
    const NodeId node = nodes()[prng_.below(nodes().size())].node;
    PlannedCluster::Machine& machine = cluster_.machines[node];
    switch (prng_.below(10)) {
      case 0:
      case 1:
        for (std::uint64_t more = 1 + prng_.below(nodes_max_ / 2); more > 0 && nodes().size() < nodes_max_;
             --more)
          cluster_.machines[cluster_.add_node()].disk = PlannedCluster::kDisk << (prng_.chance(1, 8) ? 1 : 0);
        return;
      case 2:
        if (!cluster_.catalog.is_draining(node)) (void)cluster_.drain(node);
        return;
      case 3: machine.up = !machine.up; return;
      case 4: machine.receives = !machine.receives; return;
      case 5:
        if (prng_.chance(1, 3)) (void)cluster_.set_factor(prng_.chance(1, 2) ? 3 : 5);
        return;
      case 6:
        (void)cluster_.submit(DeleteTopic{.topic = "t" + std::to_string(prng_.below(topics_ + 1))});
        return;
      case 7:
        (void)cluster_.submit(ConfigureTopic{
            "t" + std::to_string(prng_.below(topics_ + 1)),
            {.changes = {{.key = std::string(kTopicFactorKey), .value = prng_.chance(1, 2) ? "3" : "5"},
                         {.key = std::string(kReduceReplicasKey), .value = "true"}}}});
        return;
      default:
        cluster_.create("t" + std::to_string(topics_++), static_cast<std::int32_t>(prng_.between(1, 100)),
                        prng_.below(4 * kGiB));
    }
  }

  void check_groups() {
    const std::size_t factor = std::min(replication_factor(cluster_.catalog), nodes().size());
    std::map<RaftGroupId, std::size_t> factors;
    for (const auto& [name, topic] : cluster_.catalog.topics()) {
      const std::size_t own = std::min(topic_factor(cluster_.catalog, topic.overrides), nodes().size());
      for (const PartitionAssignment& partition : topic.partitions) {
        factors[partition.group] = own;
        EXPECT_EQ(cluster_.placed(partition.group).size(), own) << "topic " << name;
      }
    }
    for (const RaftGroupId id : cluster_.groups()) {
      const PlannedCluster::Nodes placed = cluster_.placed(id);
      const bool reserved = id.value() < 3 && nodes().size() >= 5;
      EXPECT_EQ(placed.size(), reserved               ? 5
                               : factors.contains(id) ? factors[id]
                                                      : factor)
          << "Raft group " << id.value();
      EXPECT_TRUE(!reserved || cluster_.catalog.contents(id).partitions == 0 || nodes().size() == factor);
      std::map<std::string, int> in_rack;
      for (const NodeRecord& node : nodes()) in_rack[node.rack] += cluster_.has(id, node.node) ? 1 : 0;
      int most = 0;
      for (const auto& [rack, count] : in_rack) most = std::max(most, count);
      for (const NodeRecord& node : nodes())
        EXPECT_TRUE(cluster_.has(id, node.node) || in_rack[node.rack] + 1 >= most)
            << "the racks of Raft group " << id.value();
    }
  }

  // Racks of different sizes can force any imbalance, so the loads are compared within each rack.
  void check_nodes() {
    EXPECT_TRUE(cluster_.catalog.draining().empty());
    // The planner also weighs the records that the partitions are expected to get, which is 1 GiB per node.
    std::map<RaftGroupId, double> shares;
    double all_shares = 0;
    for (const RaftGroupId id : cluster_.groups()) {
      const std::uint32_t partitions = cluster_.catalog.contents(id).partitions;
      all_shares += shares[id] =
          std::max(partitions, is_reserved(cluster_.catalog, cluster_.options, id) ? 0U : 1U);
    }
    const auto use = [&](const NodeRecord& node) {
      double share = 0;
      for (const auto& [id, each] : shares) share += cluster_.has(id, node.node) ? each / all_shares : 0;
      return share * static_cast<double>(kGiB * nodes().size()) +
             static_cast<double>(cluster_.bytes_on(node.node)) * PlannedCluster::kDisk /
                 static_cast<double>(cluster_.machines[node.node].disk);
    };
    std::map<std::string, std::vector<double>> uses;
    double mean = 0;
    for (const NodeRecord& node : nodes()) {
      mean += use(node) / static_cast<double>(nodes().size());
      // A node with a larger disk may already have every Raft group that it can get.
      if (cluster_.machines[node.node].disk == PlannedCluster::kDisk) uses[node.rack].push_back(use(node));
      EXPECT_LE(cluster_.groups_on(node.node), 64);
    }
    if (nodes().size() <= replication_factor(cluster_.catalog)) return;
    EXPECT_GE(cluster_.groups().size(), nodes().size() + (nodes().size() >= 5 ? 3 : 0));
    double largest = 0;
    for (const auto& [id, share] : shares)
      largest = std::max(largest, share / all_shares * static_cast<double>(kGiB * nodes().size()) +
                                      static_cast<double>(cluster_.bytes(id)));
    for (const NodeRecord& node : nodes()) {
      EXPECT_TRUE(cluster_.leaders().contains(node.node) || use(node) + largest > 1.2 * mean)
          << "node " << node.node.value() << " has room for a Raft group to lead";
    }
    // Partitions that cannot be divided loosen the bound.
    for (const auto& [rack, each] : uses) {
      EXPECT_LE(std::ranges::max(each) - std::ranges::min(each), 0.2 * mean + 5.0 * kGiB) << "rack " << rack;
    }
  }

  Prng prng_;
  std::uint32_t nodes_max_;
  std::uint32_t racks_;
  PlannedCluster cluster_;
  std::uint64_t topics_ = 0;
};

void run_histories(std::uint32_t nodes_max, std::uint64_t count) {
  if (std::getenv("ESC_LONG") != nullptr) count *= 200;
  for (std::uint64_t seed = 1; seed <= count && !testing::Test::HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    History(seed, nodes_max).run();
  }
}

TEST(PlannerHistories, of_up_to_9_nodes_end_balanced) {
  run_histories(9, 10);
}

TEST(PlannerHistories, of_up_to_64_nodes_end_balanced) {
  run_histories(64, 1);
}

}  // namespace
}  // namespace esc::catalog
