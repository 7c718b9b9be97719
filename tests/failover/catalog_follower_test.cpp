// Nodes without a replica of Raft group 0, and clusters with more than seven nodes.
#include <algorithm>
#include <iostream>

#include "esc/shard/saved_layout.h"
#include "move_fixture.h"

namespace esc::failover {
namespace {

using catalog::kCatalogGroup;

TEST_F(ReplicaMoveOfCatalog, every_node_has_a_change_when_it_is_acknowledged) {
  start();
  int number = 0;
  for (const Nodes& nodes : {Nodes{1, 2, 3}, Nodes{5, 4, 1}, Nodes{4, 5, 3}}) {
    move_catalog(nodes);
    for (const auto& through : cluster().nodes()) {
      const std::string topic = "topic-" + std::to_string(++number);
      ASSERT_EQ(create(*through, topic), kSuccess);
      for (const auto& host : cluster().nodes())
        EXPECT_NE(view_of(*host).find(topic), nullptr) << host->name();
    }
  }
  EXPECT_EQ(node(1).group(kCatalogGroup), nullptr);
  EXPECT_EQ(client().await(client().remove_node(node(1), node(2))).outcome, "NOT_CONTROLLER");
  for (const auto& host : cluster().nodes()) EXPECT_EQ(host->boots(), 1U);
  expect_undisturbed_clients();
}

TEST_F(ReplicaMoveOfCatalog, a_follower_finds_the_next_controller_within_a_failover) {
  start();
  node(4).crash(sim::CrashKind::power);
  const Nanos crashed = cluster().now();
  cluster().run_until("node 1 knows the next controller", [this] {
    const NodeId controller = view_of(node(1)).group(kCatalogGroup).leader;
    return controller == NodeId(3) || controller == NodeId(5);
  });
  EXPECT_LE(cluster().now() - crashed, kSilentFailover + kRoundTrip + kProcessing);
  EXPECT_EQ(create(node(1), "later"), kSuccess);
  expect_undisturbed_clients();
}

TEST_F(ReplicaMoveOfCatalog, without_a_controller_running_nodes_serve_and_restarted_ones_only_vote) {
  start([](const Host&, shard::ShardOptions& options) { options.broker.request_bytes_max = 4096; });
  for (Host* const host : {&node(3), &node(4), &node(5)}) host->crash(sim::CrashKind::power);
  cluster().run_for(5 * kSecond);
  expect_undisturbed_clients();
  restart(node(1));
  cluster().run_for(11 * kSecond);
  EXPECT_EQ(producer().await_acknowledgement().node, 2U);
  EXPECT_FALSE(view_of(node(1)).current());
  EXPECT_EQ(client().await(client().produce(node(1), partition(), 8000)).outcome, "NOT_LEADER_OR_FOLLOWER")
      << "a streamed request";
  EXPECT_EQ(produce(node(1)).outcome, kNoResponse);
  EXPECT_EQ(cluster().count_log(node(1), "catalog_unavailable"), 1U);
  for (Host* const host : {&node(3), &node(4), &node(5)}) host->boot();
  await_move();
  await_current(node(1));
}

TEST_F(ReplicaMoveOfCatalog, a_node_that_cannot_reach_the_controller_fetches_from_another_node) {
  start();
  cluster().network().block(2, 4);
  cluster().network().block(4, 2);
  cluster().run_for(4 * kSecond);
  ASSERT_EQ(create(node(4), "later"), kSuccess);
  const Nanos took = cluster().run_until("node 2 has the topic",
                                         [this] { return view_of(node(2)).find("later") != nullptr; });
  EXPECT_LE(took, 1400 * kMillisecond);
  expect_undisturbed_clients();
}

TEST_F(ReplicaMoveOfCatalog, a_leader_whose_catalog_lags_stops_serving_and_transfers_leadership) {
  start(
      [](const Host&, shard::ShardOptions& options) { options.broker.catalog_transfer.response_bytes = 1; });
  for (int number = 0; number < 16; ++number)
    client().create_topic(node(4), std::string(200, 'x') + std::to_string(number), 1);
  cluster().run_until("node 2 stops serving", [this] { return !view_of(node(2)).current(); });
  cluster().run_until("node 3 leads", [this] { return cluster().leader(group()) == &node(3); }, 2 * kSecond);
  await_current(node(2));
  EXPECT_EQ(view_of(node(2)).topics().size(), 17U);
}

TEST_F(ReplicaMoveOfCatalog, a_follower_recovers_from_a_damaged_layout_and_from_a_lost_disk) {
  start();
  sim::SimFiles files(node(1).files());
  const std::string directory = escsim::directory_of(1);
  ASSERT_TRUE(io::write_file_atomically(files, shard::layout_path(directory), as_bytes("damaged")));
  restart(node(1));
  await_current(node(1));
  EXPECT_EQ(cluster().count_log(node(1), "layout_file_failed"), 1U);
  EXPECT_EQ(shard::read_layout(files, directory).value().placements.size(), 2U);
  node(1).crash(sim::CrashKind::power);
  node(1).replace_disk();
  node(1).boot();
  await_move();
  await_current(node(1));
  EXPECT_TRUE(exists(node(1), directory + "/group-0.absent"));
  expect_undisturbed_clients();
}

TEST_F(ReplicaMoveOfCatalog, a_follower_with_a_wrong_clock_uses_that_of_the_other_nodes) {
  start();
  const auto time_of = [](const Host& host) {
    return host.shards().back()->broker().context().router().time();
  };
  node(2).shift_wall(WallMs{30} * 24 * 3600 * 1000);
  cluster().run_for(2 * kSecond);
  EXPECT_LE(std::abs(time_of(node(2)) - time_of(node(4))), 60) << "an idle core reads its clock every 50 ms";
  EXPECT_EQ(cluster().count_log(node(2), "clock_differs"), 1U);
}

// The configuration of the first seven nodes never lists the others.
class LargeCluster {
 public:
  static constexpr RaftGroupId kData{1};

  explicit LargeCluster(std::uint32_t nodes) : cluster({.nodes = nodes, .groups = 2}) {
    for (std::uint32_t number = 1; number <= 7; ++number) {
      cluster.node(number).configure(escsim::Role::member, 7);
      cluster.node(number).boot();
    }
    cluster.run_until("the cluster has started", [this] {
      return cluster.leader(kData) != nullptr &&
             cluster.leader(kData)->group(kData)->level() == kFeatureLevelMax;
    });
  }
  Host& controller() {
    cluster.run_until("there is a controller", [this] {
      return cluster.leader(kCatalogGroup) != nullptr && cluster.leader(kCatalogGroup)->serving();
    });
    return *cluster.leader(kCatalogGroup);
  }
  std::string add(std::uint32_t number) {
    return client.await(client.add_node(controller(), cluster.node(number))).outcome;
  }
  void move(RaftGroupId id, const std::vector<std::int32_t>& nodes) {
    EXPECT_EQ(client.await(client.move(controller(), id, nodes)).outcome, kSuccess);
    cluster.run_until("the move has ended", [&] { return !cluster.node(1).placement(id).moving(); });
    const Host& first = cluster.node(static_cast<std::uint32_t>(nodes.front()));
    cluster.run_until("the first node leads", [&] { return cluster.leader(id) == &first; });
  }
  void await_all_serve() {
    cluster.run_until("all nodes serve", [this] {
      return std::ranges::all_of(
          cluster.nodes(), [](const auto& host) { return host->serving() && view_of(*host).current(); });
    });
  }

  Cluster cluster;
  KafkaClient client{cluster};
};

TEST(ReplicaMoveInLargeCluster,
     nodes_with_an_outdated_configuration_find_the_controller_after_a_power_failure) {
  LargeCluster large(14);
  Cluster& cluster = large.cluster;
  KafkaClient& client = large.client;
  ASSERT_EQ(client.await(client.create_topic(large.controller(), escsim::kTopic, 2)).outcome, kSuccess);
  large.move(kCatalogGroup, {1, 2, 3});
  EXPECT_EQ(large.add(8), "INVALID_REQUEST");
  large.move(LargeCluster::kData, {2, 1, 3, 4, 5, 6, 7});
  for (std::uint32_t number = 8; number <= 14; ++number) {
    cluster.node(number).configure(escsim::Role::joining);
    cluster.node(number).boot();
    ASSERT_EQ(large.add(number), kSuccess);
  }
  large.await_all_serve();
  EXPECT_EQ(client.await(client.move(large.controller(), LargeCluster::kData, {})).outcome,
            "INVALID_REPLICA_ASSIGNMENT");
  ASSERT_EQ(client.await(client.produce(cluster.node(2), {})).outcome, kSuccess);
  large.move(LargeCluster::kData, {8, 9, 10, 11, 12, 13, 14});
  large.move(kCatalogGroup, {12, 13, 14});

  for (const auto& host : cluster.nodes()) host->crash(sim::CrashKind::power);
  for (const auto& host : cluster.nodes()) host->boot();
  large.await_all_serve();
  cluster.run_until("the cluster is healthy", [&] { return cluster.healthy(); });
  KafkaClient reader(cluster);
  EXPECT_EQ(reader.await(reader.metadata(cluster.node(1), {})).brokers.size(), 14U);
  EXPECT_EQ(reader.await(reader.fetch(*cluster.leader(LargeCluster::kData), {}, 0)).offset, 1);
  if (testing::Test::HasFailure()) std::cout << cluster.log();
}

}  // namespace
}  // namespace esc::failover
