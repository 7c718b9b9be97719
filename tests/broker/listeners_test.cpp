// Clients that come by another listener than the first are sent to addresses of theirs.
#include "esc/wire/api/find_coordinator.h"
#include "esc/wire/api/metadata.h"
#include "world.h"

namespace esc::broker::test {
namespace {

BrokerOptions with_listener() {
  BrokerOptions options;
  options.more_listeners.push_back({.addresses = {{.node = NodeId(1), .host = "secure1", .port = 9093},
                                                  {.node = NodeId(2), .host = "secure2", .port = 9093}}});
  return options;
}

struct Listeners : ::testing::Test {
  Listeners() {
    world.lead_with_topic("orders", 1);
    world.broker->adopt({.listener = ListenerId(1)});
  }
  // By the first listener, or by the other one.
  wire::MetadataResponse where(std::uint32_t connection) {
    world.net.collected = connection;
    world.ask(wire::MetadataRequest{}, 13, connection);
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    return world.answer<wire::MetadataResponse>(13);
  }
  World world{1, with_listener()};
};

TEST_F(Listeners, each_names_its_own_addresses) {
  EXPECT_EQ(where(0).brokers.size(), 3u);
  const auto secure = where(1);
  ASSERT_EQ(secure.brokers.size(), 2u) << "nobody has said where node 3 has this listener";
  EXPECT_EQ(secure.brokers[0].host, "secure1");
  EXPECT_EQ(secure.brokers[0].port, 9093);
  EXPECT_EQ(secure.topics[0].partitions[0].leader_id, 1);

  wire::FindCoordinatorRequest request;
  request.key = "readers";
  world.ask(request, 3, 1);
  ASSERT_TRUE(world.turn_until([&] { return world.answered(); }));
  EXPECT_EQ(world.answer<wire::FindCoordinatorResponse>(3).host, "secure1");
}

TEST_F(Listeners, a_leader_without_an_address_there_is_not_named) {
  const RaftGroupId group = world.broker->context().cluster().find("orders")->topic->partitions[0].group;
  world.broker->on_leader_changed(group, NodeId(3), Term(99));
  EXPECT_EQ(where(0).topics[0].partitions[0].leader_id, 3);
  const auto secure = where(1);
  EXPECT_EQ(secure.topics[0].partitions[0].leader_id, -1);
  EXPECT_EQ(secure.topics[0].partitions[0].error_code, wire::ErrorCode::listener_not_found);
}

TEST_F(Listeners, the_nodes_own_socket_names_those_of_the_first) {
  world.broker->adopt({.listener = ListenerId(2)});
  const auto own = where(2);
  ASSERT_EQ(own.brokers.size(), 3u);
  EXPECT_EQ(own.brokers[0].host, "host1");
}

}  // namespace
}  // namespace esc::broker::test
