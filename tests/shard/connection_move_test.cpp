// Moves of client connections between two whole shards on simulated event loops.
#include <gtest/gtest.h>

#include <array>
#include <deque>
#include <memory>
#include <vector>

#include "../../src/broker/requests/clients.h"
#include "esc/shard/node.h"
#include "esc/shard/shard.h"
#include "esc/sim/file_system.h"
#include "esc/sim/loop.h"
#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/produce.h"
#include "esc/wire/api/sasl_authenticate.h"
#include "esc/wire/api/sasl_handshake.h"
#include "esc/wire/codec.h"
#include "esc/wire/message.h"
#include "esc/wire/record_batch.h"

namespace esc::shard::move_test {
namespace {

constexpr std::uint16_t kPort = 9092;
constexpr Nanos kWindow = 10 * kMillisecond;

// A producer that keeps `window` requests in flight and checks each offset.
struct Producer : io::ConnectionHandler {
  explicit Producer(sim::SimLoop& owner) : loop(owner), id(*loop.connect(sim::address_of(1), kPort, *this)) {}

  template <class Message>
  void send(const Message& message, std::int16_t version) {
    std::array<std::byte, 1024> room{};
    wire::Writer writer(room);
    wire::encode_request(writer, message, version, 1, std::nullopt);
    queued += as_text(ByteView(room).first(writer.total_bytes()));
    pending.push_back(Message::kApi);
    if (sending.empty()) on_sent();
  }
  void produce(std::size_t in_flight) {
    for (window = in_flight; pending.size() < window;) {
      std::array<std::byte, 256> buffer{};
      wire::BatchBuilder builder(buffer);
      EXPECT_TRUE(builder.append(loop.wall_ms(), std::nullopt, as_bytes(std::string_view("value"))));
      const std::array partitions = {
          wire::ProduceRequest::Partition{.index = 0, .records = wire::NullableBytes(builder.finish())}};
      const std::array topics = {wire::ProduceRequest::Topic{.name = "t", .partition_data = partitions}};
      wire::ProduceRequest request;
      request.acks = -1;
      request.timeout_ms = 30'000;
      request.topic_data = topics;
      send(request, 9);
    }
  }
  void check(ByteView frame) {
    std::array<std::byte, 4096> memory{};
    Arena arena(memory);
    const auto response = wire::decode<wire::ProduceResponse>(
        wire::parse_response(frame, wire::ApiKey::produce, 9)->body, 9, arena);
    EXPECT_EQ(response->responses[0].partition_responses[0].base_offset, acknowledged);
    ++acknowledged;
  }
  void on_received(ByteView bytes, io::ReceiveLoan loan) override {
    received += as_text(bytes);
    loop.release(loan);
    while (received.size() >= 4) {
      const std::size_t size = load_be<std::uint32_t>(as_bytes(received).data());
      if (received.size() < 4 + size) break;
      if (pending.front() == wire::ApiKey::produce) check(as_bytes(received).subspan(4, size));
      pending.pop_front();
      received.erase(0, 4 + size);
    }
    produce(window);
  }
  void on_sent() override {
    sending = std::exchange(queued, {});
    const iovec piece{sending.data(), sending.size()};
    if (!sending.empty()) loop.send(id, {&piece, 1});
  }
  void on_closed(Errc) override { closed = true; }

  sim::SimLoop& loop;
  io::ConnectionId id;
  std::string queued;
  std::string sending;
  std::string received;
  std::deque<wire::ApiKey> pending;
  std::size_t window = 0;
  std::int64_t acknowledged = 0;
  bool closed = false;
};

// A node whose only Raft group is on core 0, and a producer whose connection starts on core 1.
struct TwoCores {
  explicit TwoCores(std::uint64_t seed = 1, std::uint32_t connections_max = 1000) : prng(seed) {
    for (std::uint32_t core = 0; core < 2; ++core) add_shard(core, connections_max);
    EXPECT_TRUE(control.release_recovered(2));
    for (std::uint32_t core = 0; core < 2; ++core) {
      loops[core]->set_run([this, core] {
        loops[core]->deliver();
        if (!shards[core]->step()) loops[core]->pause(true);
      });
      loops[core]->start();
    }
    remote.set_run([this] { remote.poll(remote.now() + kSecond); });
    remote.start();
    EXPECT_TRUE(run_until([&] { return control.listen_port != 0; }));
    admin = std::make_unique<Producer>(remote);
    const std::array topics = {
        wire::CreateTopicsRequest::Topic{.name = "t", .num_partitions = 1, .replication_factor = -1}};
    wire::CreateTopicsRequest request;
    request.topics = topics;
    admin->send(request, 7);
    EXPECT_TRUE(run_until([&] { return admin->pending.empty(); }));
    producer = std::make_unique<Producer>(remote);
    EXPECT_TRUE(run_until([&] { return connections(1) == 1; }));
  }
  ~TwoCores() {
    control.stop = true;
    EXPECT_TRUE(run_until([&] { return control.shards_stopped == 2 && producer->closed; }));
    for (const auto& loop : loops) EXPECT_EQ(loop->receive_buffers_lent(), 0U);
  }
  TwoCores(const TwoCores&) = delete;
  TwoCores& operator=(const TwoCores&) = delete;

  void add_shard(std::uint32_t core, std::uint32_t connections_max) {
    loops[core] = std::make_unique<sim::SimLoop>(clock, network, disk, host_clock, prng.fork(core),
                                                 sim::SimLoopOptions());
    ShardOptions options;
    options.core = CoreId(core);
    options.idle = Idle::park;
    options.data_directory = options.wal_directory = "/data";
    options.listen_port = kPort;
    options.frame_arena_bytes = kMiB;
    options.group.node = NodeId(1);
    options.group.members.voters.push_back(NodeId(1));
    options.group.frame_bytes_max = 32 * kKiB;
    options.group.wal.segment_bytes = options.group.wal.initial_segment_bytes = 256 * kKiB;
    options.broker.cluster_id = "test";
    options.broker.listener_rules = {{.is_private = true}};
    options.broker.request_pool_bytes = options.broker.response_pool_bytes = kMiB;
    options.broker.connections_max = connections_max;
    options.broker.move_window = {.duration = kWindow, .calls = 4};
    shards[core] = &cores.add_core(options, *loops[core], obs::LogSource(),
                                   registry.scope({{"core", std::to_string(core)}}));
    loops[core]->set_blocking(true);
    EXPECT_TRUE(shards[core]->start()) << control.failure();
    loops[core]->set_blocking(false);
  }
  template <class F>
  [[nodiscard]] bool run_until(F&& reached) {
    for (const Nanos end = clock.now() + 4 * kSecond; !reached();) {
      if (clock.now() > end || !clock.step()) return false;
    }
    return true;
  }
  broker::CoreContext& context(std::size_t core) { return shards[core]->broker().context(); }
  std::size_t connections(std::size_t core) { return shards[core]->broker().connection_count(); }
  std::uint64_t moved_to(std::size_t core) { return context(core).metrics().connections_moved.value(); }
  bool moving() { return !shards[1]->broker().clients().mover().idle(); }
  void run_until_offer() {
    producer->produce(5);
    ASSERT_TRUE(run_until([&] { return moving(); }));
  }
  void run_until_transfer() {
    producer->produce(5);
    ASSERT_TRUE(run_until([&] { return connections(1) == 0; }));
    ASSERT_EQ(connections(0), 1U);
  }
  [[nodiscard]] bool is_served() {
    const std::int64_t wanted = producer->acknowledged + 20;
    return run_until([&] { return producer->acknowledged >= wanted; });
  }
  // Changes the catalog of one core only.
  void apply(std::size_t core, std::uint64_t index, const catalog::CatalogCommand& command) {
    static_cast<void>(context(core).cluster().apply(Index(index), catalog::encode(command)));
  }

  Prng prng;
  sim::SimClock clock;
  sim::Network network{clock, prng.fork(2), {.split_one_in = 2}};
  sim::FileSystem disk{prng.fork(3)};
  sim::SimFiles files{disk};
  sim::HostClock host_clock;
  sim::SimLoop remote{clock, network, disk, host_clock, prng.fork(4), {.host = 2}};
  std::array<std::unique_ptr<sim::SimLoop>, 2> loops;
  obs::Registry registry;
  NodeControl control;
  Node cores{control, files, 2, 64};
  std::array<Shard*, 2> shards{};
  std::unique_ptr<Producer> admin;
  std::unique_ptr<Producer> producer;
};

TEST(ConnectionMove, a_pipelining_producer_moves_once_and_keeps_its_order) {
  for (std::uint64_t seed = 1; seed <= 5; ++seed) {
    TwoCores node(seed);
    node.run_until_transfer();
    node.clock.run_for(10 * kWindow);
    EXPECT_TRUE(node.is_served());
    EXPECT_EQ(node.connections(0), 2U);
    EXPECT_EQ(node.moved_to(0), 1U);
    EXPECT_EQ(node.moved_to(1), 0U);
  }
}

TEST(ConnectionMove, a_core_with_half_of_its_slots_in_use_declines) {
  TwoCores node(1, 2);
  node.run_until_offer();
  node.clock.run_for(5 * kWindow);
  EXPECT_TRUE(node.is_served());
  EXPECT_EQ(node.moved_to(0), 0U);
}

TEST(ConnectionMove, an_overloaded_core_returns_the_connection_and_does_not_take_it_again) {
  TwoCores node;
  node.run_until_transfer();
  node.producer->produce(0);
  for (int i = 0; i < 12; ++i) {
    node.loops[0]->add_operations(25'000);
    node.clock.run_for(100 * kMillisecond);
  }
  node.producer->produce(1);
  ASSERT_TRUE(node.run_until([&] { return node.moved_to(1) == 1; }));
  ASSERT_TRUE(node.run_until([&] { return node.moving(); }));
  EXPECT_TRUE(node.is_served());
  EXPECT_EQ(node.moved_to(0), 1U);
}

TEST(ConnectionMove, a_drain_that_takes_too_long_is_abandoned) {
  TwoCores node;
  node.run_until_offer();
  node.producer->produce(0);
  node.producer->queued += std::string(1, '\0');  // the start of a size prefix
  if (node.producer->sending.empty()) node.producer->on_sent();
  node.loops[0]->pause(true);
  node.clock.run_for(kWindow);
  node.loops[0]->pause(false);
  ASSERT_TRUE(node.run_until([&] { return !node.moving(); }));
  EXPECT_EQ(node.moved_to(0), 0U);
  node.remote.close(node.producer->id);
  EXPECT_TRUE(node.run_until([&] { return node.connections(1) == 0; }));
}

TEST(ConnectionMove, a_core_with_an_older_catalog_hands_the_connection_back) {
  TwoCores node;
  node.apply(1, 1'000'000, catalog::command::SetUser{{.name = "ann"}});
  node.run_until_transfer();
  EXPECT_TRUE(node.is_served());
  EXPECT_EQ(node.moved_to(0), 0U);
  node.apply(0, 1'000'000, catalog::command::SetUser{{.name = "ann"}});
  EXPECT_TRUE(node.run_until([&] { return node.moved_to(0) == 1; }));
}

TEST(ConnectionMove, deleting_the_user_during_the_transfer_closes_the_connection) {
  TwoCores node;
  const catalog::User user{.name = "ann",
                           .credentials = {auth::derive(auth::Hash::sha_256, "secret", "salt", 4096)}};
  for (std::size_t core = 0; core < 2; ++core) node.apply(core, 1'000'000, catalog::command::SetUser{user});
  node.producer->send(wire::SaslHandshakeRequest{.mechanism = "PLAIN"}, 1);
  ASSERT_TRUE(node.run_until([&] { return node.producer->pending.empty(); }));
  node.producer->send(
      wire::SaslAuthenticateRequest{.auth_bytes = as_bytes(std::string_view("\0ann\0secret", 11))}, 1);
  ASSERT_TRUE(node.run_until([&] { return node.producer->pending.empty(); }));
  node.run_until_transfer();
  const std::uint64_t requests = node.context(0).metrics().requests.value();
  node.apply(0, 1'000'001, catalog::command::DeleteUser{"ann"});
  EXPECT_TRUE(node.run_until([&] { return node.producer->closed; }));
  EXPECT_EQ(node.moved_to(0), 1U);
  EXPECT_EQ(node.context(0).metrics().requests.value(), requests);
}

// Calls `act` on a new node for each simulation step of a move.
template <class Act>
void at_each_step_of_a_move(Act act) {
  for (int steps = 0;; ++steps) {
    SCOPED_TRACE(steps);
    TwoCores node;
    node.run_until_offer();
    for (int i = 0; i < steps; ++i) node.clock.step();
    if (!node.moving()) {
      EXPECT_EQ(node.moved_to(0), 1U);
      return;
    }
    act(node);
  }
}

TEST(ConnectionMove, the_node_can_stop_at_any_step) {
  at_each_step_of_a_move([](TwoCores&) {});  // the destructor stops the node
}

TEST(ConnectionMove, the_client_can_close_at_any_step) {
  at_each_step_of_a_move([](TwoCores& node) {
    node.remote.close(node.producer->id);
    EXPECT_TRUE(
        node.run_until([&] { return !node.moving() && node.connections(0) + node.connections(1) == 1; }));
  });
}

TEST(ConnectionMove, a_listing_at_any_step_counts_the_connection_once) {
  at_each_step_of_a_move([](TwoCores& node) {
    int listings = 0;
    for (std::size_t core = 0; core < 2; ++core) {
      broker::collect_clients(node.context(core).router(), &broker::Clients::history,
                              [&](const broker::ClientHistory& all) {
                                ++listings;
                                ASSERT_EQ(all.entries().size(), 1U);
                                EXPECT_EQ(all.entries().begin()->second.open, 2U);
                                EXPECT_EQ(all.entries().begin()->second.closed, 0U);
                              });
    }
    EXPECT_TRUE(node.run_until([&] { return listings == 2; }));
  });
}

}  // namespace
}  // namespace esc::shard::move_test
