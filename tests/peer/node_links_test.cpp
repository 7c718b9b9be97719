// Tests NodeLinks over loopback.
#include "esc/peer/node_links.h"

#include "world.h"

namespace esc::peer::test {
namespace {

struct Arrival {
  RpcCaller sender;
  std::string payload;
};

struct LinkingNode final : HelloHandler {
  LinkingNode(World& world, std::uint32_t number)
      : env{*world.loop, world.files, *world.loop, world.loop->transport(), *world.loop, world.prng},
        acceptor(env, {}, *this),
        links(
            env, world.logger->source("node"), options_for(number), {},
            [this](const RpcCaller& sender, ByteView payload) {
              arrivals.push_back({sender, std::string(as_text(payload))});
            },
            links_up),
        record{.node = NodeId(number),
               .peer_host = world.host,
               .peer_port = world.loop->transport().listen(world.host, 0, acceptor).value()} {}

  static LinkOptions options_for(std::uint32_t number) {
    LinkOptions options = World::options(number);
    options.version_max = kFeatureLevelMin.value();
    options.ask_after = 10 * kMillisecond;
    return options;
  }
  void on_hello(const Hello& hello, io::AcceptedSocket socket) override {
    ++hellos;
    links.accept(hello, socket);
  }

  io::Env env;
  Acceptor acceptor;
  obs::Gauge links_up;
  NodeLinks links;
  NodeRecord record;
  std::vector<Arrival> arrivals;
  std::size_t hellos = 0;
};

class NodeLinksTest : public testing::Test {
 protected:
  void SetUp() override {
    for (LinkingNode* const node : {&low, &high}) node->links.set_nodes({{low.record, high.record}, {}});
  }
  void TearDown() override {
    for (LinkingNode* const node : {&low, &high}) {
      node->links.shutdown();
      node->acceptor.shutdown();
      EXPECT_TRUE(run_until([node] { return node->links.stopped() && node->acceptor.stopped(); }));
    }
  }
  bool run_until(const std::function<bool()>& condition, Nanos limit = 10 * kSecond) {
    const auto work = [&] {
      for (LinkingNode* const node : {&low, &high}) node->links.do_work(world.loop->now());
      return condition();
    };
    return world.run_until(work, limit);
  }
  // Only `knowing` learns the feature level.
  bool connect(LinkingNode& knowing) {
    knowing.links.set_level(kFeatureLevelMin);
    return run_until([&] { return low.links.up(NodeId(2)) && high.links.up(NodeId(1)); });
  }

  World world;
  LinkingNode low{world, 1};
  LinkingNode high{world, 2};
};

TEST_F(NodeLinksTest, no_node_dials_below_feature_level_4) {
  for (LinkingNode* const node : {&low, &high}) node->links.set_level(FeatureLevel(3));
  EXPECT_FALSE(run_until([&] { return low.hellos + high.hellos > 0; }, 100 * kMillisecond));
  EXPECT_FALSE(low.links.send({.node = NodeId(2)}, {.kind = 65}, {}));
}

TEST_F(NodeLinksTest, the_higher_id_dials_a_node_that_does_not_know_the_level) {
  ASSERT_TRUE(connect(high));
  EXPECT_EQ(high.hellos, 0U);
  EXPECT_EQ(high.links_up.value(), 1);
  EXPECT_EQ(world.log().find("peer_moved"), std::string::npos);
  EXPECT_NE(world.log().find("group=-1"), std::string::npos);
}

TEST_F(NodeLinksTest, messages_for_any_raft_group_arrive_in_order) {
  ASSERT_TRUE(connect(low));
  constexpr std::uint32_t kMessages = 3 * kMessagesPerSend;
  const auto payload_of = [](std::uint32_t i) { return std::string(std::size_t{i % 5} * 2000, 'x'); };
  for (std::uint32_t i = 0; i < kMessages; ++i)
    ASSERT_TRUE(low.links.send({RaftGroupId(i), NodeId(2)}, {.kind = 65, .tag = i}, as_bytes(payload_of(i))));
  ASSERT_TRUE(run_until([&] { return high.arrivals.size() == kMessages; }));
  for (std::uint32_t i = 0; i < kMessages; ++i) {
    const Arrival& arrival = high.arrivals[i];
    EXPECT_EQ(arrival.sender.address.group, RaftGroupId(i));
    EXPECT_EQ(arrival.sender.address.node, NodeId(1));
    EXPECT_EQ(arrival.sender.service, (Service{.kind = 65, .tag = i, .group = RaftGroupId(i)}));
    EXPECT_EQ(arrival.payload, payload_of(i));
  }
}

TEST_F(NodeLinksTest, a_full_queue_and_an_oversized_message_are_rejected) {
  ASSERT_TRUE(connect(low));
  const auto send = [&](std::size_t bytes) {
    return low.links.send({.node = NodeId(2)}, {.kind = 65}, as_bytes(std::string(bytes, 'x')));
  };
  const std::size_t largest = LinkOptions().payload_bytes_max;
  EXPECT_FALSE(send(largest + 1));
  EXPECT_TRUE(send(largest) && send(largest));
  EXPECT_FALSE(send(largest));
  EXPECT_TRUE(send(100));
  EXPECT_TRUE(run_until([&] { return high.arrivals.size() == 3; }));
}

TEST_F(NodeLinksTest, a_removed_node_is_disconnected_and_told_why) {
  ASSERT_TRUE(connect(low));
  high.links.set_nodes({{high.record}, {NodeId(1)}});
  EXPECT_TRUE(run_until([&] { return world.log().find("was removed") != std::string::npos; }));
  EXPECT_EQ(low.links_up.value() + high.links_up.value(), 0);
}

}  // namespace
}  // namespace esc::peer::test
