// Links between nodes over TCP: how they change hands, and what they have that clients have not.
#include <gtest/gtest.h>
#include <linux/tcp.h>

#include <string>
#include <thread>

#include "loop_fixture.h"
#include "pair.h"
#include "peer.h"

namespace esc::io::test {
namespace {

TEST(Transport, a_detached_socket_carries_on_in_another_loop) {
  auto loop = make_loop();
  Pair pair(*loop, 0, Pair::Kind::link);
  ASSERT_TRUE(pair.peer->write("hello"));
  ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.received == "hello"; }));
  loop->transport().detach(pair.recorder.id);
  EXPECT_TRUE(pair.recorder.detached.empty()) << "reported from the loop only";
  ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.detached.size() == 1; }));
  EXPECT_EQ(pair.recorder.closed, 0);
  EXPECT_EQ(loop->connections_open(), 0u);
  EXPECT_EQ(loop->receive_buffers_lent(), 0u);
  ASSERT_TRUE(pair.peer->write("nobody listens yet; ")) << "these bytes wait in the socket";
  run_for(*loop, 20 * kMillisecond);
  EXPECT_EQ(pair.recorder.received, "hello");

  std::thread other([socket = pair.recorder.detached[0]] {
    auto second = make_loop();
    Recorder heir(*second);
    heir.id = second->transport().adopt(socket, heir, 0).value();
    EXPECT_TRUE(run_until(*second, [&] { return heir.closed == 1; }));
    EXPECT_EQ(heir.received, "nobody listens yet; now they do");
    EXPECT_EQ(heir.reason, Errc::closed);
  });
  ASSERT_TRUE(pair.peer->write("now they do"));
  pair.peer->close();
  other.join();
  EXPECT_EQ(pair.recorder.closed, 0);
}

TEST(Transport, detaching_from_the_receive_callback_keeps_every_later_byte_in_the_socket) {
  struct Leaver : Recorder {
    explicit Leaver(KernelLoop& owner) : Recorder(owner), transport(owner.transport()) {}
    void on_received(ByteView bytes, ReceiveLoan loan) override {
      Recorder::on_received(bytes, loan);
      transport.detach(id);
      transport.detach(id);  // once is enough
    }
    Transport& transport;
  };
  auto loop = make_loop();
  Acceptor acceptor;
  Peer peer(loop->listen("127.0.0.1", 0, {}, acceptor).value());
  ASSERT_TRUE(run_until(*loop, [&] { return acceptor.sockets.size() == 1; }));
  for (int lap = 0; lap < 20; ++lap) {
    Leaver leaver(*loop);
    leaver.id = loop->transport().adopt(acceptor.sockets[0], leaver, 0).value();
    ASSERT_TRUE(peer.write("lap"));
    ASSERT_TRUE(run_until(*loop, [&] { return leaver.detached.size() == 1; }));
    EXPECT_EQ(leaver.received, "lap");
    EXPECT_EQ(leaver.detached[0].handle, acceptor.sockets[0].handle);
    loop->close(leaver.id);  // stale
  }
  EXPECT_EQ(loop->stats().connections_detached, 20u);
  ::close(static_cast<int>(acceptor.sockets[0].handle));
}

TEST(Transport, a_connection_that_ends_while_it_is_detached_is_closed) {
  auto loop = make_loop();
  Pair pair(*loop, 0, Pair::Kind::link);
  run_for(*loop, 10 * kMillisecond);
  loop->transport().detach(pair.recorder.id);
  loop->close(pair.recorder.id);
  ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.closed == 1; }));
  EXPECT_TRUE(pair.recorder.detached.empty());
  EXPECT_TRUE(pair.peer->closed_by_other_side());
}

TEST(Transport, another_node_is_heard_while_clients_have_every_buffer) {
  LoopOptions options;
  options.receive_buffers = 2;
  auto loop = make_loop(options);
  Crowd crowd;
  ASSERT_NO_FATAL_FAILURE(crowd.gather(*loop, 4, 3));
  auto& [acceptor, peers, clients] = crowd;
  Recorder node(*loop);
  node.id = loop->transport().adopt(acceptor.sockets[3], node, 0).value();
  for (Peer& peer : peers) ASSERT_TRUE(peer.write("hello"));
  ASSERT_TRUE(run_until(*loop, [&] { return loop->stats().receive_starved > 0; }));
  ASSERT_TRUE(run_until(*loop, [&] { return node.received == "hello"; }));
  ASSERT_TRUE(peers[3].write(", again"));
  EXPECT_TRUE(run_until(*loop, [&] { return node.received == "hello, again"; }));
  for (const auto& client : clients)
    for (const ReceiveLoan loan : client->loans) loop->release(loan);
  EXPECT_EQ(loop->receive_buffers_lent(), 0u);
}

TEST(Transport, a_starved_connection_can_be_detached) {
  LoopOptions options;
  options.receive_buffers = 2;
  auto loop = make_loop(options);
  Acceptor acceptor;
  const std::uint16_t port = loop->listen("127.0.0.1", 0, {}, acceptor).value();
  Peer greedy_peer(port);
  Peer peer(port);
  ASSERT_TRUE(run_until(*loop, [&] { return acceptor.sockets.size() == 2; }));
  Recorder greedy(*loop);
  greedy.keep_loans = true;
  greedy.id = loop->transport().adopt(acceptor.sockets[0], greedy, 0).value();
  for (std::size_t i = 1; i <= 8; ++i) {  // other nodes have as many at least, and no short ones
    ASSERT_TRUE(greedy_peer.write("x"));
    ASSERT_TRUE(run_until(*loop, [&] { return greedy.loans.size() == i; }));
  }
  Recorder starved(*loop);
  starved.id = loop->transport().adopt(acceptor.sockets[1], starved, 0).value();
  ASSERT_TRUE(peer.write("y"));
  ASSERT_TRUE(run_until(*loop, [&] { return loop->stats().receive_starved > 0; }));
  loop->transport().detach(starved.id);
  ASSERT_TRUE(run_until(*loop, [&] { return starved.detached.size() == 1; }));
  EXPECT_EQ(starved.received, "");
  for (const ReceiveLoan loan : greedy.loans) loop->release(loan);
  Recorder heir(*loop);
  heir.id = loop->transport().adopt(starved.detached[0], heir, 0).value();
  ASSERT_TRUE(run_until(*loop, [&] { return heir.received == "y"; }));
}

// The socket options that detect an unresponsive peer.
struct Silence {
  explicit Silence(std::intptr_t socket) {
    const int fd = static_cast<int>(socket);
    socklen_t bytes = sizeof timeout_ms;
    EXPECT_EQ(::getsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &timeout_ms, &bytes), 0);
    EXPECT_EQ(::getsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &probed_after_s, &bytes), 0);
  }
  unsigned timeout_ms = 0;
  int probed_after_s = 0;
};

TEST(Transport, a_silent_machine_is_given_up_in_the_time_that_was_asked_for) {
  auto loop = make_loop();
  Crowd crowd;
  ASSERT_NO_FATAL_FAILURE(crowd.gather(*loop, 2, 1));
  Recorder node(*loop);
  node.id = loop->transport().adopt(crowd.acceptor.sockets[1], node, 1500).value();
  const Silence client(crowd.acceptor.sockets[0].handle);
  EXPECT_EQ(client.timeout_ms, LoopOptions().tcp_user_timeout_ms);
  EXPECT_EQ(client.probed_after_s, 60);
  const Silence watched(crowd.acceptor.sockets[1].handle);
  EXPECT_EQ(watched.timeout_ms, 1500u);
  EXPECT_EQ(watched.probed_after_s, 1);
}

TEST(Transport, clients_and_nodes_are_refused_apart) {
  auto loop = make_loop();
  Acceptor clients;
  Acceptor nodes;
  const std::uint16_t client_port = loop->listen("127.0.0.1", 0, {}, clients).value();
  const std::uint16_t node_port = loop->transport().listen("127.0.0.1", 0, nodes).value();
  loop->stop_listening();
  EXPECT_FALSE(Peer(client_port).connected());
  EXPECT_TRUE(Peer(node_port).connected());
  ASSERT_TRUE(run_until(*loop, [&] { return nodes.sockets.size() == 1; }));
  loop->transport().stop_listening();
  EXPECT_FALSE(Peer(node_port).connected());
  EXPECT_TRUE(clients.sockets.empty());
}

}  // namespace
}  // namespace esc::io::test
