// Nodes and clients that the cluster rejects.
#include <algorithm>
#include <deque>

#include "fixture.h"

namespace esc::failover {
namespace {

class FailoverOfOutsiders : public Failover {
 protected:
  // The node has just begun to dial, or to be dialled, in vain.
  void expect_rejection(const Host& rejected, std::string_view cause,
                        std::string_view outcome = kNoResponse) {
    const std::string_view event = "peer_refused";
    producer().stop();
    cluster().run_for(2600 * kMillisecond);
    EXPECT_GE(cluster().count_log(rejected, event, cause), 1u);
    std::size_t reports = 0;
    for (const auto& host : cluster().nodes()) {
      if (host->number() == rejected.number()) continue;
      reports += cluster().count_log(*host, event, cause);
      const Response response = metadata(*host);
      EXPECT_EQ(response.outcome, kSuccess);
      EXPECT_EQ(std::ranges::count(response.brokers, static_cast<std::int32_t>(rejected.number())), 0);
    }
    EXPECT_GE(reports, 1u);
    const Response response = metadata(rejected);
    EXPECT_EQ(response.outcome, outcome);
    EXPECT_LE(response.received_at - response.sent_at, 2100 * kMillisecond);
    EXPECT_EQ(produce(leader()).outcome, kSuccess);
  }

  // Returns a follower that runs on the data of another cluster, which has the same id and the same secret.
  Host& start_with_foreign_data(Configure configure = {}) {
    const std::uint32_t number = GetParam().groups % 3 + 1;
    sim::FileSystem::Copy foreign;
    {
      ClusterOptions options = GetParam();
      options.seed += 100;
      Cluster other(options);
      for (const auto& host : other.nodes()) host->boot();
      other.run_until("the other cluster is healthy", [&] { return other.healthy(); });
      KafkaClient creator(other);
      for (const std::string_view topic : {"a", "b", "c", "d"})  // its catalog index is higher
        EXPECT_EQ(creator.await(creator.create_topic(other.node(1), topic, 1)).outcome, kSuccess);
      foreign = other.node(number).files().copy();
    }
    start(std::move(configure));
    cluster().node(number).crash(sim::CrashKind::process);
    Host& rejected = cluster().add_outsider(number);
    rejected.files().put_back(foreign);
    rejected.boot();
    cluster().run_for(2600 * kMillisecond);
    return rejected;
  }
};
INSTANTIATE_TEST_SUITE_P(Seeds, FailoverOfOutsiders, testing::ValuesIn(kTwoSeeds));

TEST_P(FailoverOfOutsiders, a_node_with_the_wrong_secret_is_rejected) {
  start();
  Host& rejected = follower(0);
  rejected.crash(sim::CrashKind::process);
  cluster().configure = [](const Host&, shard::ShardOptions& options) { options.cluster_secret = "another"; };
  rejected.boot();
  expect_rejection(rejected, "different cluster secrets");
}

TEST_P(FailoverOfOutsiders, a_node_of_another_cluster_is_rejected) {
  start();
  Host& rejected = follower(0);
  rejected.crash(sim::CrashKind::process);
  rejected.replace_disk();
  cluster().configure = [](const Host&, shard::ShardOptions& options) {
    options.group.cluster_id = options.group.wal.cluster_id = escsim::kClusterNumber + 1;
  };
  rejected.boot();
  expect_rejection(rejected, "different clusters");
}

TEST_P(FailoverOfOutsiders, a_node_of_a_release_that_is_too_old_is_rejected) {
  start();
  Host& rejected = follower(0);
  rejected.crash(sim::CrashKind::process);
  rejected.replace_disk();
  rejected.install(FeatureLevel(1));
  rejected.boot();
  expect_rejection(rejected, "release that is too old");
}

TEST_P(FailoverOfOutsiders, a_node_that_was_removed_is_rejected) {
  start();
  const Host& removed = cluster().node(3);
  ASSERT_EQ(client().await(client().remove_node(cluster().node(1), removed)).outcome, kSuccess);
  expect_rejection(removed, "was removed from the cluster", "LEADER_NOT_AVAILABLE");
}

TEST_P(FailoverOfOutsiders, a_node_with_the_data_of_another_cluster_is_rejected) {
  const Host& rejected = start_with_foreign_data();
  EXPECT_GE(cluster().count_log(leader(), "member_refused", "belongs to another cluster"), 1u);
  EXPECT_GE(cluster().count_log(rejected, "member_refused", "belongs to another cluster"), 1u);
  EXPECT_EQ(rejected.group(group())->leader(), NodeId(0));
  // The rejected node passes the request on to the controller.
  EXPECT_EQ(metadata(rejected).leader, static_cast<std::int32_t>(leader().number()));
  expect_undisturbed_clients();
}

// Its ACLs are those of the other cluster, whatever its catalog index is.
TEST_P(FailoverOfOutsiders, a_node_with_the_data_of_another_cluster_gets_no_catalog_lease) {
  const Host& rejected = start_with_foreign_data([](const Host&, shard::ShardOptions& options) {
    options.broker.listener_rules = {{}, {.requires_authentication = true}};
  });
  broker::CoreContext& context = rejected.shards()[0]->broker().context();
  broker::RaftGroupTable& table = context.router().group_table();
  table.set_leader(catalog::kCatalogGroup, NodeId(0), Term(0),
                   cluster().now());  // the reported term is higher
  ASSERT_NE(table.leader(catalog::kCatalogGroup), NodeId(0));
  cluster().run_for(2 * kSecond);
  ASSERT_TRUE(context.is_secured());
  EXPECT_FALSE(context.knows_authorization());
  EXPECT_TRUE(leader().shards()[0]->broker().context().knows_authorization());
}

TEST_P(Failover, a_clone_is_rejected_and_the_original_keeps_its_links) {
  start();
  Host& original = leader();
  Host& clone = cluster().add_outsider(4);
  clone.files().put_back(original.files().copy());
  cluster().configure = [&original](const Host&, shard::ShardOptions& options) {
    options.group.node = options.group.wal.node = options.broker.node = original.node();
    options.data_directory = options.wal_directory = escsim::directory_of(original.number());
    std::erase_if(options.peers, [&](const auto& peer) { return peer.node == original.node(); });
  };
  const std::size_t links_lost = cluster().count_log(original, "peer_link_down");
  clone.boot();
  producer().stop();
  cluster().run_for(8 * kSecond);
  EXPECT_GE(cluster().count_log(follower(0), "two_nodes_with_one_id", "host 4"), 1u);
  EXPECT_GE(cluster().count_log(clone, "peer_refused", "another node with the same id"), 1u);
  EXPECT_EQ(cluster().count_log(original, "peer_link_down"), links_lost);
  EXPECT_EQ(metadata(clone).outcome, kNoResponse);
  producer().start(original);
  expect_undisturbed_clients();
}

// Connects, sends its bytes and does nothing more.
class RawConnection final : public io::ConnectionHandler {
 public:
  RawConnection(io::Loop& loop, const Host& node, ByteView bytes)
      : loop_(loop),
        bytes_(bytes),
        id_(loop.connect(sim::address_of(node.number()), escsim::kKafkaPort, *this).value()) {}
  [[nodiscard]] bool closed() const { return closed_; }

 private:
  void on_connected() override {
    const struct iovec piece{const_cast<std::byte*>(bytes_.data()), bytes_.size()};
    loop_.send(id_, {&piece, 1});
  }
  void on_received(ByteView, io::ReceiveLoan loan) override { loop_.release(loan); }
  void on_sent() override {}
  void on_closed(Errc) override { closed_ = true; }

  io::Loop& loop_;
  ByteView bytes_;
  io::ConnectionId id_;
  bool closed_ = false;
};

TEST_P(FailoverTwice, clients_that_send_nonsense_are_disconnected_with_few_log_lines) {
  start();
  std::deque<RawConnection> connections;
  ClientMachine machine(cluster());
  for (int i = 0; i < 50; ++i)
    connections.emplace_back(machine.loop(), leader(),
                             as_bytes(std::string_view("this is no Kafka request")));
  cluster().run_for(2 * kRoundTrip + kProcessing);
  EXPECT_TRUE(std::ranges::all_of(connections, &RawConnection::closed));
  const std::size_t lines = cluster().count_log(leader(), "client_closed", "reason=");
  EXPECT_GE(lines, 1u);
  EXPECT_LE(lines, 5u * GetParam().cores);
  expect_undisturbed_clients();
}

// The clients that hang have announced several times as much as the node has for requests.
TEST_P(FailoverTwice, clients_that_hang_lose_their_memory_to_other_clients) {
  start([](const Host&, shard::ShardOptions& options) {
    options.broker.topic_defaults.max_message_bytes = 64 * 1024;
    options.broker.topic_defaults.segment_bytes = 128 * 1024;
  });
  producer().stop();
  // The first 20,000 bytes of a Metadata request, version 1, of 60,000.
  std::vector<std::byte> begun(20'000);
  store_be(begun.data(), std::int32_t{60'000});
  store_be(begun.data() + 4, std::int16_t{3});
  store_be(begun.data() + 6, std::int16_t{1});
  std::deque<RawConnection> connections;
  ClientMachine machine(cluster());
  for (std::uint32_t i = 0; i < 60 * GetParam().cores; ++i)
    connections.emplace_back(machine.loop(), leader(), begun);
  cluster().run_for(100 * kMillisecond);
  KafkaClient newcomer(cluster());
  const Response response = newcomer.await(newcomer.produce(leader(), partition(), 60'000));
  EXPECT_EQ(response.outcome, kSuccess);
  EXPECT_LE(response.received_at - response.sent_at, 3 * kSecond);
  cluster().run_until(
      "the node closes a connection that hangs", [&] { return connections.front().closed(); }, 3 * kSecond);
  const std::size_t lines = cluster().count_log(leader(), "client_evicted", "stalled_ms=");
  EXPECT_GE(lines, 1u);
  EXPECT_LE(lines, 5u * GetParam().cores);
}

}  // namespace
}  // namespace esc::failover
