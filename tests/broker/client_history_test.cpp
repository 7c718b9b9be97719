// The clients of kafka.listen, as DescribeClients lists them.
#include "../../src/broker/requests/client_history.h"

#include "esc/wire/api/api_versions.h"
#include "esc/wire/api/describe_clients.h"
#include "world.h"

namespace esc::broker::test {
namespace {

TEST(ClientHistory, a_host_with_ever_new_client_ids_displaces_only_its_own_entries) {
  ClientHistory history;
  history.add({.host = "192.0.2.9", .labels = {.client_id = "nightly"}}, {.closed = 1, .last_active = 1});
  for (Nanos i = 2; i < 1502; ++i)
    history.add({.host = "192.0.2.1", .labels = {.client_id = std::to_string(i)}},
                {.closed = 1, .last_active = i});
  EXPECT_LE(history.entries().size(), ClientHistory::kEntriesMax);
  EXPECT_EQ(history.entries().size() + history.dropped(), 1501u);
  EXPECT_TRUE(history.entries().contains({.host = "192.0.2.9", .labels = {.client_id = "nightly"}}));
  EXPECT_FALSE(history.entries().contains({.host = "192.0.2.1", .labels = {.client_id = "502"}}));
  EXPECT_TRUE(history.entries().contains({.host = "192.0.2.1", .labels = {.client_id = "700"}}));
}

// Connection 0 stays silent. Connection 1 asks for the list, on another listener.
struct ListedClients : testing::Test {
  ListedClients() : world(1) {
    world.lead();
    world.broker->adopt({.listener = ListenerId(1)});
    world.net.collected = 1;
  }
  std::uint32_t connect(std::string_view client_id) {
    const auto slot = static_cast<std::uint32_t>(world.net.connections());
    world.broker->adopt({});
    std::vector<std::byte>& frame = world.requests.emplace_back(4 * kKiB);
    wire::Writer writer(frame);
    const wire::ApiVersionsRequest request{.client_software_name = "librdkafka",
                                           .client_software_version = "2.8"};
    wire::encode_request(writer, request, 3, 1, client_id);
    frame.resize(writer.total_bytes());
    world.net.receive(frame, slot);
    world.turn();
    return slot;
  }
  wire::DescribeClientsResponse list() {
    world.ask(wire::DescribeClientsRequest{}, 0, world.net.collected);
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    return world.answer<wire::DescribeClientsResponse>(0);
  }
  World world;
};

TEST_F(ListedClients, include_open_and_closed_connections) {
  world.net.close({connect("cron"), 1});
  world.turn_for(50 * kMillisecond);
  (void)connect(std::string(1000, 'x'));
  const auto clients = list().clients;
  ASSERT_EQ(clients.size(), 2u);
  EXPECT_EQ(clients[0].client_id, std::string(ClientHistory::kLabelBytesMax, 'x'));
  EXPECT_EQ(std::pair(clients[0].open_connections, clients[0].closed_connections), std::pair(1L, 0L));
  EXPECT_EQ(clients[1].client_id, "cron");
  EXPECT_EQ(clients[1].host, "192.0.2.2");
  EXPECT_EQ(clients[1].software_name, "librdkafka");
  EXPECT_EQ(clients[1].software_version, "2.8");
  EXPECT_EQ(clients[1].principal, "User:ANONYMOUS");
  EXPECT_EQ(std::pair(clients[1].open_connections, clients[1].closed_connections), std::pair(0L, 1L));
  EXPECT_GE(clients[1].idle_ms, 50);
}

TEST_F(ListedClients, omit_internal_clients_other_listeners_and_silent_connections) {
  world.net.close({connect("cron"), 1});
  world.turn_for(kMillisecond);
  (void)connect("escd-http");  // uses the closed connection's memory
  EXPECT_EQ(list().clients.size(), 1u);
}

TEST_F(ListedClients, are_summed_over_all_cores) {
  (void)connect("billing");
  world.set_cores(2);  // both cores are this broker
  const auto clients = list().clients;
  ASSERT_EQ(clients.size(), 1u);
  EXPECT_EQ(clients[0].open_connections, 2);
}

}  // namespace
}  // namespace esc::broker::test
