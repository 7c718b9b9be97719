// The links of two nodes with real sockets, while a client keeps the thread for clients' handshakes.
#include <gtest/gtest.h>

#include <array>
#include <atomic>
#include <memory>
#include <string>

#include "client/server.h"
#include "esc/io/posix_files.h"
#include "esc/shard/node.h"
#include "esc/shard/shard.h"
#include "esc/shard/side_thread.h"
#include "io/loop_fixture.h"

namespace esc::shard::test {
namespace {

using Ports = std::array<std::uint16_t, 2>;  // of the nodes 1 and 2, for each other

// They are different, and free again.
Ports free_ports() {
  const std::array<client::test::Port, 2> taken{};
  Ports ports{};
  for (std::size_t i = 0; i < ports.size(); ++i) {
    const std::string& address = taken[i].address();
    ports[i] = static_cast<std::uint16_t>(std::stoi(address.substr(address.find(':') + 1)));
  }
  return ports;
}

// Keeps a thread until it is let go.
struct Errand : broker::SideCall {
  Errand() : SideCall{.run = stay, .done = [](broker::SideCall&, broker::Broker&) {}} {}
  static void stay(broker::SideCall& call) { static_cast<Errand&>(call).ended.wait(false); }
  void end() {
    ended = true;
    ended.notify_all();
  }
  std::atomic<bool> ended = false;
};

struct LinkedNode {
  LinkedNode(std::uint32_t number, const Ports& ports) : loop(io::test::make_loop()) {
    clients.give(CoreId(0), *loop, client);
    links.give(CoreId(0), *loop, link);
    control.handshake_thread = &clients;
    control.link_thread = &links;
    ShardOptions options;
    options.idle = Idle::spin;
    options.seed = number;
    options.data_directory = options.wal_directory = directory.path();
    options.listen_host = options.peer_listen_host = "127.0.0.1";
    options.peer_listen_port = ports[number - 1];
    options.cluster_secret = "sesame";
    options.broker.peer_tls = tls::LinkPolicy::require;
    for (std::uint32_t node = 1; node <= ports.size(); ++node) {
      const std::uint16_t port = ports[node - 1];
      if (node != number) options.peers.push_back({NodeId(node), "127.0.0.1", port});
      options.group.members.voters.push_back(NodeId(node));
      options.broker.nodes.push_back({.node = NodeId(node),
                                      .host = "127.0.0.1",
                                      .port = 9092,
                                      .peer_host = "127.0.0.1",
                                      .peer_port = port});
    }
    options.group.node = options.group.wal.node = options.broker.node = NodeId(number);
    options.group.cluster_id = options.group.wal.cluster_id = 1;
    options.group.wal.segment_bytes = 4 * kMiB;
    options.group.wal.bytes_max = 16 * kMiB;
    options.broker.cluster_id = "test";
    options.broker.receive_buffers = io::LoopOptions{}.receive_buffers;
    shard = &cores.add_core(options, *loop, obs::LogSource(), registry.scope());
    EXPECT_TRUE(shard->start()) << control.failure();
    EXPECT_TRUE(control.release_recovered(1));
  }
  LinkedNode(const LinkedNode&) = delete;
  LinkedNode& operator=(const LinkedNode&) = delete;

  io::test::TemporaryDirectory directory;
  std::unique_ptr<io::KernelLoop> loop;
  io::PosixFiles files;
  obs::Registry registry;
  NodeControl control;
  Errand client;
  Errand link;
  SideThreadPool clients{1, 1, [] {}};
  SideThreadPool links{1, 1, [] {}};
  Node cores{control, files, 1, 1024};
  Shard* shard = nullptr;
};

// The test's thread drives both.
struct TwoNodes {
  ~TwoNodes() {
    for (LinkedNode* const node : {&low, &high}) {
      node->client.end();
      node->link.end();
      node->control.stop = true;
    }
    bool low_runs = true;
    bool high_runs = true;
    while (low_runs || high_runs) {
      low_runs = low_runs && low.shard->step();
      high_runs = high_runs && high.shard->step();
    }
  }
  // Until they are linked, both ways.
  [[nodiscard]] bool find_each_other(Nanos limit) {
    const Nanos end = low.loop->now() + limit;
    const auto linked = [](const LinkedNode& node, NodeId other) {
      return node.shard->groups().front()->linked(other);
    };
    while (!linked(low, NodeId(2)) || !linked(high, NodeId(1))) {
      if (low.loop->now() > end || !low.shard->step() || !high.shard->step()) return false;
    }
    return true;
  }

  const Ports ports = free_ports();
  LinkedNode low{1, ports};
  LinkedNode high{2, ports};
};

TEST(ShardLinks, nodes_that_encrypt_wait_for_no_client) {
  TwoNodes nodes;
  EXPECT_FALSE(nodes.find_each_other(300 * kMillisecond)) << "a data core has shaken hands itself";
  nodes.low.link.end();
  nodes.high.link.end();
  EXPECT_TRUE(nodes.find_each_other(60 * kSecond));
}

}  // namespace
}  // namespace esc::shard::test
