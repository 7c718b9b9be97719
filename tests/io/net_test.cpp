#include <gtest/gtest.h>
#include <sys/resource.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "esc/io/own_addresses.h"
#include "loop_fixture.h"
#include "pair.h"
#include "peer.h"

namespace esc::io::test {
namespace {

// A server with one handler per connection that sends back what it gets.
struct EchoConnection : ConnectionHandler {
  explicit EchoConnection(Net& owner) : net(owner) {}
  void on_received(ByteView bytes, ReceiveLoan loan) override {
    waiting.emplace_back(bytes, loan);
    if (waiting.size() == 1) send_next();
  }
  void send_next() {
    const iovec piece{const_cast<std::byte*>(waiting.front().first.data()), waiting.front().first.size()};
    net.send(id, {&piece, 1});
  }
  void on_sent() override {
    net.release(waiting.front().second);
    waiting.pop_front();
    if (!waiting.empty()) send_next();
  }
  void on_closed(Errc why) override {
    ++closed;
    reason = why;
    for (const auto& [bytes, loan] : waiting) net.release(loan);
    waiting.clear();
  }
  Net& net;
  ConnectionId id;
  std::deque<std::pair<ByteView, ReceiveLoan>> waiting;
  int closed = 0;
  Errc reason = Errc::ok;
};

struct EchoServer : AcceptHandler {
  explicit EchoServer(KernelLoop& owner) : loop(owner) {
    const auto bound = loop.listen("127.0.0.1", 0, {}, *this);
    EXPECT_TRUE(bound);
    port = *bound;
  }
  void on_accepted(AcceptedSocket socket) override {
    connections.push_back(std::make_unique<EchoConnection>(loop));
    const auto id = loop.adopt(socket, *connections.back());
    EXPECT_TRUE(id);
    connections.back()->id = *id;
  }
  KernelLoop& loop;
  std::uint16_t port = 0;
  std::vector<std::unique_ptr<EchoConnection>> connections;
};

TEST(Net, echoes_on_many_connections) {
  auto loop = make_loop();
  EchoServer server(*loop);
  std::vector<Peer> peers;
  std::vector<std::string> answers(100);
  for (int i = 0; i < 100; ++i) {
    peers.emplace_back(server.port);
    ASSERT_TRUE(peers.back().connected());
    if (i % 16 == 0) loop->poll(0);
  }
  for (int round = 0; round < 5; ++round) {
    for (std::size_t i = 0; i < peers.size(); ++i) {
      ASSERT_TRUE(peers[i].write("message " + std::to_string(i) + " round " + std::to_string(round) + "\n"));
    }
    ASSERT_TRUE(run_until(*loop, [&] {
      bool all = true;
      for (std::size_t i = 0; i < peers.size(); ++i) {
        answers[i] += peers[i].read_available();
        if (std::ranges::count(answers[i], '\n') != round + 1) all = false;
      }
      return all;
    }));
  }
  EXPECT_EQ(answers[42].substr(0, 19), "message 42 round 0\n");
  EXPECT_EQ(loop->connections_open(), 100u);
  EXPECT_EQ(loop->receive_buffers_lent(), 0u);
  EXPECT_EQ(loop->stats().accepted, 100u);
}

TEST(Net, closes_64_connections_in_random_order_from_either_side) {
  auto loop = make_loop();
  EchoServer server(*loop);
  std::vector<Peer> peers;
  for (int i = 0; i < 64; ++i) peers.emplace_back(server.port);
  ASSERT_TRUE(run_until(*loop, [&] { return server.connections.size() == 64; }));
  std::vector<std::size_t> order(64);
  for (std::size_t i = 0; i < 64; ++i) order[i] = i;
  std::mt19937 random(7);
  std::ranges::shuffle(order, random);
  for (std::size_t n = 0; n < 64; ++n) {
    const std::size_t i = order[n];
    (void)peers[i].write("last words");
    if (n % 3 == 0) peers[i].close();
    if (n % 3 == 1) peers[i].reset();
    if (n % 3 == 2) loop->close(server.connections[i]->id);
    if (n % 5 == 0) loop->poll(0);
  }
  ASSERT_TRUE(run_until(*loop, [&] { return loop->connections_open() == 0; }));
  for (const auto& connection : server.connections) EXPECT_EQ(connection->closed, 1);
  EXPECT_EQ(loop->receive_buffers_lent(), 0u);
  EXPECT_EQ(loop->stats().connections_closed, 64u);
}

TEST(Net, gathers_many_pieces_to_a_slow_reader_in_order) {
  auto loop = make_loop();
  Pair pair(*loop, 64 * 1024);
  // 300 pieces of odd sizes, some empty: several windows, many times the socket buffers.
  std::vector<std::string> texts;
  std::string expected;
  for (std::size_t i = 0; i < 300; ++i) {
    texts.push_back(pattern(i % 7 == 0 ? 0 : i * 101 + 1));
    expected += texts.back();
  }
  const std::vector<iovec> pieces = pieces_of(texts);
  loop->send(pair.recorder.id, pieces);
  std::string got;
  int turn = 0;
  ASSERT_TRUE(run_until(
      *loop,
      [&] {
        if (++turn % 3 == 0) got += pair.peer->read_available();
        return got.size() >= expected.size();
      },
      30 * kSecond));
  EXPECT_TRUE(got == expected);
  ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.sent == 1; }));
  EXPECT_EQ(loop->stats().sent_bytes, expected.size());
}

TEST(Net, reports_a_send_of_nothing_as_sent) {
  auto loop = make_loop();
  Pair pair(*loop);
  loop->send(pair.recorder.id, {});
  EXPECT_EQ(pair.recorder.sent, 0) << "on_sent must come from the loop";
  ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.sent == 1; }));
  const std::vector<std::string> texts = {"", "x", ""};
  const std::vector<iovec> pieces = pieces_of(texts);
  loop->send(pair.recorder.id, pieces);
  ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.sent == 2; }));
  EXPECT_EQ(pair.peer->read_available(), "x");
}

TEST(Net, a_paused_connection_takes_no_more_buffers_and_loses_nothing_when_resumed) {
  LoopOptions options;
  options.receive_buffers = 8;
  options.receive_buffer_bytes = 4096;
  auto loop = make_loop(options);
  Pair pair(*loop);
  ASSERT_TRUE(pair.peer->write("before"));
  ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.received == "before"; }));
  loop->pause_receive(pair.recorder.id);
  run_for(*loop, 20 * kMillisecond);
  const std::string text = pattern(100'000);
  std::size_t written = pair.peer->write_available(text);
  run_for(*loop, 50 * kMillisecond);
  EXPECT_EQ(pair.recorder.received, "before");
  loop->resume_receive(pair.recorder.id);
  ASSERT_TRUE(run_until(*loop, [&] {
    if (written < text.size()) written += pair.peer->write_available(text.substr(written));
    return pair.recorder.received.size() == 6 + text.size();
  }));
  EXPECT_TRUE(pair.recorder.received == "before" + text);
}

TEST(Net, pause_and_resume_in_one_turn_keep_the_stream_flowing) {
  auto loop = make_loop();
  Pair pair(*loop);
  std::string expected;
  for (int i = 0; i < 50; ++i) {
    loop->pause_receive(pair.recorder.id);
    if (i % 2 == 0) loop->poll(0);
    loop->resume_receive(pair.recorder.id);
    if (i % 3 == 0) loop->pause_receive(pair.recorder.id), loop->resume_receive(pair.recorder.id);
    expected += std::to_string(i) + ",";
    ASSERT_TRUE(pair.peer->write(std::to_string(i) + ","));
    ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.received == expected; })) << i;
  }
}

TEST(Net, who_sends_little_is_heard_while_others_hold_every_buffer) {
  LoopOptions options;
  options.receive_buffers = 4;
  auto loop = make_loop(options);
  Crowd crowd;
  ASSERT_NO_FATAL_FAILURE(crowd.gather(*loop, 12, 12));
  auto& [acceptor, peers, recorders] = crowd;
  for (std::size_t i = 0; i < 4; ++i) {
    ASSERT_TRUE(peers[i].write("mine"));
    ASSERT_TRUE(run_until(*loop, [&] { return recorders[i]->received == "mine"; }));
  }
  const std::string text = pattern(3 * kShortReceiveBytes);
  for (std::size_t i = 4; i < 12; ++i) ASSERT_TRUE(peers[i].write(text));
  const auto heard = [&](const std::string& what) {
    return std::ranges::all_of(recorders.begin() + 4, recorders.end(),
                               [&](const auto& recorder) { return recorder->received == what; });
  };
  ASSERT_TRUE(run_until(*loop, [&] { return heard(text); }));
  EXPECT_GT(loop->stats().receive_starved, 0u);
  // Waiting for more must not spin: an idle loop sleeps.
  const std::uint64_t polls = loop->stats().polls;
  run_for(*loop, 100 * kMillisecond);
  EXPECT_LT(loop->stats().polls - polls, 50u);
  for (const auto& recorder : recorders) {
    for (const ReceiveLoan loan : recorder->loans) loop->release(loan);
    recorder->loans.clear();
  }
  EXPECT_EQ(loop->receive_buffers_lent(), 0u);
  // Nobody is left behind with short pieces.
  for (std::size_t i = 4; i < 12; ++i) ASSERT_TRUE(peers[i].write("!"));
  ASSERT_TRUE(run_until(*loop, [&] { return heard(text + "!"); }));
}

// What a connection holds while it is paused is one piece.
TEST(Net, a_paused_connection_holds_one_short_piece) {
  LoopOptions options;
  options.receive_buffers = 1;
  auto loop = make_loop(options);
  Crowd crowd;
  ASSERT_NO_FATAL_FAILURE(crowd.gather(*loop, 2, 2));
  auto& [acceptor, peers, recorders] = crowd;
  ASSERT_TRUE(peers[0].write("mine"));
  ASSERT_TRUE(run_until(*loop, [&] { return recorders[0]->received == "mine"; }));
  recorders[1]->pause_when_heard = true;
  ASSERT_TRUE(peers[1].write(pattern(10 * kShortReceiveBytes)));
  ASSERT_TRUE(run_until(*loop, [&] { return !recorders[1]->received.empty(); }));
  run_for(*loop, 50 * kMillisecond);
  EXPECT_EQ(recorders[1]->received.size(), kShortReceiveBytes);
  for (const auto& recorder : recorders)
    for (const ReceiveLoan loan : recorder->loans) loop->release(loan);
}

TEST(Net, a_reset_during_a_send_closes_once_and_only_after_the_kernel_is_done) {
  auto loop = make_loop();
  Pair pair(*loop, 4096);
  const std::string text = pattern(16 << 20);
  const iovec piece{const_cast<char*>(text.data()), text.size()};
  loop->send(pair.recorder.id, {&piece, 1});
  run_for(*loop, 20 * kMillisecond);
  EXPECT_EQ(pair.recorder.sent, 0);
  pair.peer->reset();
  ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.closed == 1; }));
  EXPECT_EQ(pair.recorder.reason, Errc::io_error);
  run_for(*loop, 20 * kMillisecond);
  EXPECT_EQ(pair.recorder.closed, 1);
  EXPECT_EQ(pair.recorder.sent, 0);
}

TEST(Net, close_during_a_send_cancels_it) {
  auto loop = make_loop();
  Pair pair(*loop, 4096);
  std::vector<std::string> texts(200, pattern(64 << 10));
  const std::vector<iovec> pieces = pieces_of(texts);
  loop->send(pair.recorder.id, pieces);
  run_for(*loop, 20 * kMillisecond);
  loop->close(pair.recorder.id);
  EXPECT_EQ(pair.recorder.closed, 0) << "on_closed must come from the loop";
  ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.closed == 1; }));
  EXPECT_EQ(pair.recorder.reason, Errc::closed);
  EXPECT_EQ(loop->connections_open(), 0u);
}

TEST(Net, bytes_sent_before_close_still_arrive) {
  auto loop = make_loop();
  Pair pair(*loop);
  const std::vector<std::string> texts = {"goodbye"};
  const std::vector<iovec> pieces = pieces_of(texts);
  loop->send(pair.recorder.id, pieces);
  ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.sent == 1; }));
  loop->close(pair.recorder.id);
  ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.closed == 1; }));
  EXPECT_EQ(pair.peer->read_available(), "goodbye");
  EXPECT_TRUE(pair.peer->closed_by_other_side());
}

TEST(Net, a_close_may_look_like_an_error_to_the_other_side) {
  auto loop = make_loop();
  Pair pair(*loop);
  loop->reset_on_close(pair.recorder.id);
  loop->close(pair.recorder.id);
  ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.closed == 1; }));
  EXPECT_EQ(pair.recorder.reason, Errc::closed);
  EXPECT_TRUE(pair.peer->reset_by_other_side());
}

TEST(Net, stale_ids_are_ignored) {
  auto loop = make_loop();
  Pair pair(*loop);
  const ConnectionId old = pair.recorder.id;
  loop->close(old);
  loop->close(old);
  ASSERT_TRUE(run_until(*loop, [&] { return pair.recorder.closed == 1; }));
  // The slot's next user must not feel calls with the old id.
  const Peer second(static_cast<std::uint16_t>([&] {
    sockaddr_in address{};
    socklen_t bytes = sizeof address;
    ::getpeername(pair.peer->fd(), reinterpret_cast<sockaddr*>(&address), &bytes);
    return ntohs(address.sin_port);
  }()));
  ASSERT_TRUE(run_until(*loop, [&] { return pair.acceptor.sockets.size() == 2; }));
  Recorder recorder(*loop);
  recorder.id = loop->adopt(pair.acceptor.sockets[1], recorder).value();
  EXPECT_EQ(recorder.id.slot, old.slot);
  EXPECT_NE(recorder.id, old);
  loop->close(old);
  loop->pause_receive(old);
  loop->resume_receive(old);
  loop->send(old, {});
  run_for(*loop, 20 * kMillisecond);
  EXPECT_EQ(recorder.closed, 0);
  EXPECT_EQ(recorder.sent, 0);
}

TEST(Net, refuses_connections_beyond_the_limit) {
  LoopOptions options;
  options.connections_max = 2;
  auto loop = make_loop(options);
  Acceptor acceptor;
  const auto port = loop->listen("127.0.0.1", 0, {}, acceptor);
  ASSERT_TRUE(port);
  Peer peers[3] = {Peer(*port), Peer(*port), Peer(*port)};
  ASSERT_TRUE(run_until(*loop, [&] { return acceptor.sockets.size() == 3; }));
  Recorder recorder(*loop);
  ASSERT_TRUE(loop->adopt(acceptor.sockets[0], recorder));
  ASSERT_TRUE(loop->adopt(acceptor.sockets[1], recorder));
  const auto third = loop->adopt(acceptor.sockets[2], recorder);
  ASSERT_FALSE(third);
  EXPECT_EQ(third.error(), Errc::busy);
  EXPECT_TRUE(run_until(*loop, [&] { return peers[2].closed_by_other_side(); }));
  EXPECT_EQ(loop->stats().connections_rejected, 1u);
}

TEST(Net, connects_and_talks_in_both_directions) {
  auto loop = make_loop();
  EchoServer server(*loop);
  Recorder client(*loop);
  client.id = loop->connect("127.0.0.1", server.port, client).value();
  const std::string text = pattern(300'000);
  const std::vector<iovec> pieces = {{const_cast<char*>(text.data()), text.size()}};
  loop->send(client.id, pieces);  // waits for the connection
  ASSERT_TRUE(run_until(*loop, [&] { return client.received.size() == text.size(); }));
  EXPECT_EQ(client.connected, 1);
  EXPECT_EQ(client.sent, 1);
  EXPECT_TRUE(client.received == text);
  loop->close(client.id);
  ASSERT_TRUE(run_until(*loop, [&] { return loop->connections_open() == 0; }));
  EXPECT_EQ(server.connections[0]->reason, Errc::closed);
}

TEST(Net, a_refused_connect_ends_in_on_closed) {
  auto loop = make_loop();
  std::uint16_t free_port = 0;
  {
    auto other = make_loop();
    Acceptor acceptor;
    free_port = other->listen("127.0.0.1", 0, {}, acceptor).value();
  }
  Recorder client(*loop);
  client.id = loop->connect("127.0.0.1", free_port, client).value();
  ASSERT_TRUE(run_until(*loop, [&] { return client.closed == 1; }));
  EXPECT_EQ(client.connected, 0);
  EXPECT_EQ(client.reason, Errc::io_error);
}

TEST(Net, a_host_name_is_looked_up_and_its_addresses_are_tried) {
  auto loop = make_loop();
  EchoServer server(*loop);
  Recorder client(*loop);
  client.id = loop->connect("localhost", server.port, client).value();
  ASSERT_TRUE(run_until(*loop, [&] { return client.connected == 1; }));
  EXPECT_NE(loop->peer_address(client.id).find(std::to_string(server.port)), std::string::npos);
  loop->close(client.id);
  ASSERT_TRUE(run_until(*loop, [&] { return client.closed == 1; }));
}

TEST(Net, a_name_that_nobody_knows_ends_in_on_closed) {
  auto loop = make_loop();
  Recorder client(*loop);
  client.id = loop->connect("not a name", 1, client).value();
  ASSERT_TRUE(run_until(*loop, [&] { return client.closed == 1; }));
  EXPECT_EQ(client.reason, Errc::not_found);
  EXPECT_EQ(client.connected, 0);
}

TEST(Net, a_connection_may_be_closed_while_its_host_is_looked_up) {
  auto loop = make_loop();
  Recorder client(*loop);
  client.id = loop->connect("localhost", 1, client).value();
  loop->close(client.id);
  ASSERT_TRUE(run_until(*loop, [&] { return client.closed == 1; }));
  EXPECT_EQ(client.reason, Errc::closed);
  EXPECT_EQ(loop->connections_open(), 0u);
}

TEST(Net, localhost_is_reached_by_both_of_its_addresses) {
  auto loop = make_loop();
  Acceptor acceptor;
  const std::uint16_t port = loop->listen("localhost", 0, {}, acceptor).value();
  const bool has_v6 = find_host("::1") == HostPlace::here;
  for (const std::string address : {"127.0.0.1", "::1"}) {
    if (address == "::1" && !has_v6) continue;
    Recorder client(*loop);
    client.id = loop->connect(address, port, client).value();
    EXPECT_TRUE(run_until(*loop, [&] { return client.connected == 1; })) << address;
    loop->close(client.id);
    ASSERT_TRUE(run_until(*loop, [&] { return client.closed == 1; }));
  }
}

TEST(OwnAddresses, tell_this_machine_from_others) {
  EXPECT_EQ(find_host("127.0.0.1"), HostPlace::here);
  EXPECT_EQ(find_host("192.0.2.1"), HostPlace::elsewhere) << "an address for documentation";
  EXPECT_EQ(find_host("localhost"), HostPlace::named_loopback);
  EXPECT_EQ(find_host("not a name"), HostPlace::unknown);
}

TEST(Net, an_accepted_socket_says_which_listener_it_came_by) {
  auto loop = make_loop();
  Acceptor acceptor;
  const Peer second(loop->listen("127.0.0.1", 0, ListenerId(2), acceptor).value());
  ASSERT_TRUE(run_until(*loop, [&] { return acceptor.sockets.size() == 1; }));
  const Peer first(loop->listen("127.0.0.1", 0, ListenerId(1), acceptor).value());
  ASSERT_TRUE(run_until(*loop, [&] { return acceptor.sockets.size() == 2; }));
  EXPECT_EQ(acceptor.sockets[0].listener, ListenerId(2));
  EXPECT_EQ(acceptor.sockets[1].listener, ListenerId(1));
}

TEST(Net, an_address_in_use_is_explained) {
  auto loop = make_loop();
  Acceptor acceptor;
  const auto port = loop->listen("127.0.0.1", 0, {}, acceptor);
  ASSERT_TRUE(port);
  const auto second = loop->listen("127.0.0.1", *port, {}, acceptor);
  ASSERT_FALSE(second);
  EXPECT_EQ(second.error().code, Errc::already_exists);
  EXPECT_NE(second.error().message.find("127.0.0.1:" + std::to_string(*port)), std::string::npos);
  EXPECT_NE(second.error().message.find("another port"), std::string::npos);
}

TEST(Net, a_port_that_a_killed_process_still_has_is_waited_for) {
  auto loop = make_loop();
  Acceptor acceptor;
  sockaddr_in address{
      .sin_family = AF_INET, .sin_port = 0, .sin_addr = {htonl(INADDR_LOOPBACK)}, .sin_zero = {}};
  socklen_t bytes = sizeof address;
  const int killed = ::socket(AF_INET, SOCK_STREAM, 0);
  ASSERT_EQ(::bind(killed, reinterpret_cast<const sockaddr*>(&address), bytes), 0);
  ASSERT_EQ(::listen(killed, 1), 0);
  ASSERT_EQ(::getsockname(killed, reinterpret_cast<sockaddr*>(&address), &bytes), 0);
  std::thread kernel([killed] {
    std::this_thread::sleep_for(std::chrono::milliseconds(30));
    ::close(killed);
  });
  const auto port = loop->listen("127.0.0.1", ntohs(address.sin_port), {}, acceptor);
  kernel.join();
  EXPECT_TRUE(port) << port.error().message;
}

TEST(Net, stop_listening_refuses_newcomers_and_keeps_connections) {
  auto loop = make_loop();
  EchoServer server(*loop);
  Peer old(server.port);
  ASSERT_TRUE(run_until(*loop, [&] { return server.connections.size() == 1; }));
  loop->stop_listening();
  run_for(*loop, 20 * kMillisecond);
  EXPECT_FALSE(Peer(server.port).connected());
  ASSERT_TRUE(old.write("still here"));
  std::string answer;
  ASSERT_TRUE(run_until(*loop, [&] {
    answer += old.read_available();
    return answer == "still here";
  }));
}

TEST(Net, a_socket_accepted_on_one_loop_lives_on_another) {
  auto front = make_loop();
  auto back = make_loop();
  Acceptor acceptor;
  Peer peer(front->listen("127.0.0.1", 0, {}, acceptor).value());
  ASSERT_TRUE(run_until(*front, [&] { return acceptor.sockets.size() == 1; }));
  Recorder recorder(*back);
  recorder.id = back->adopt(acceptor.sockets[0], recorder).value();
  ASSERT_TRUE(peer.write("moved"));
  EXPECT_TRUE(run_until(*back, [&] { return recorder.received == "moved"; }));
}

TEST(Net, running_out_of_descriptors_delays_accepting_and_recovers) {
  auto loop = make_loop();
  EchoServer server(*loop);
  Peer peer(server.port);  // waits in the backlog: the loop has not run yet
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit none{.rlim_cur = static_cast<rlim_t>(peer.fd()) + 1, .rlim_max = before.rlim_max};
  // The kernel notes the limit when an accept is armed, so it is lowered before the first turn.
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &none), 0);
  std::vector<int> gaps;  // free descriptors below the limit
  for (int fd = ::dup(0); fd >= 0; fd = ::dup(0)) gaps.push_back(fd);
  const std::uint64_t polls = loop->stats().polls;
  const bool failed = run_until(*loop, [&] { return loop->stats().accept_errors > 0; }, kSecond);
  run_for(*loop, 50 * kMillisecond);
  const std::uint64_t turns = loop->stats().polls - polls;
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
  for (const int fd : gaps) ::close(fd);
  EXPECT_TRUE(failed);
  EXPECT_LT(turns, 50u) << "the loop must not spin on EMFILE";
  EXPECT_TRUE(run_until(*loop, [&] { return server.connections.size() == 1; }));
}

// A handler that closes its connection in the middle of a burst.
struct Impatient : Recorder {
  using Recorder::Recorder;
  void on_received(ByteView bytes, ReceiveLoan loan) override {
    Recorder::on_received(bytes, loan);
    net.close(id);
  }
};

TEST(Net, close_from_inside_on_received_returns_the_buffers_of_the_rest_of_the_burst) {
  LoopOptions options;
  options.receive_buffers = 16;
  options.receive_buffer_bytes = 512;
  auto loop = make_loop(options);
  Acceptor acceptor;
  Peer peer(loop->listen("127.0.0.1", 0, {}, acceptor).value());
  ASSERT_TRUE(run_until(*loop, [&] { return acceptor.sockets.size() == 1; }));
  ASSERT_TRUE(peer.write(pattern(8000)));
  Impatient handler(*loop);
  handler.id = loop->adopt(acceptor.sockets[0], handler).value();
  ASSERT_TRUE(run_until(*loop, [&] { return handler.closed == 1; }));
  EXPECT_EQ(handler.received.size(), 512u);
  EXPECT_EQ(loop->receive_buffers_lent(), 0u);
}

TEST(Net, survives_a_completion_queue_that_is_far_too_small) {
  LoopOptions options;
  options.submission_entries = 4;
  options.completion_entries = 8;
  options.receive_buffers = 64;
  options.receive_buffer_bytes = 256;
  auto loop = make_loop(options);
  EchoServer server(*loop);
  std::vector<Peer> peers;
  for (int i = 0; i < 32; ++i) peers.emplace_back(server.port);
  ASSERT_TRUE(run_until(*loop, [&] { return server.connections.size() == 32; }));
  const std::string text = pattern(5000);
  std::vector<std::string> answers(32);
  for (Peer& peer : peers) ASSERT_TRUE(peer.write(text));
  ASSERT_TRUE(run_until(*loop, [&] {
    bool all = true;
    for (std::size_t i = 0; i < 32; ++i) {
      answers[i] += peers[i].read_available();
      if (answers[i].size() != text.size()) all = false;
    }
    return all;
  }));
  for (const std::string& answer : answers) EXPECT_TRUE(answer == text);
}

TEST(Net, a_paused_connection_continues_in_another_loop_with_its_unread_bytes_and_eof) {
  auto loop = make_loop();
  Pair pair(*loop);
  EXPECT_FALSE(loop->try_detach(pair.recorder.id)) << "it is not paused";
  loop->pause_receive(pair.recorder.id);
  EXPECT_FALSE(loop->try_detach(pair.recorder.id)) << "its receive is not cancelled yet";
  std::optional<DetachedConnection> detached;
  ASSERT_TRUE(run_until(*loop, [&] {
    if (!detached) detached = loop->try_detach(pair.recorder.id);
    return detached.has_value();
  }));
  EXPECT_EQ(loop->usage().connections, 0u);
  ASSERT_TRUE(pair.peer->write("last"));
  pair.peer->close();

  auto second = make_loop();
  Recorder recorder(*second);
  ASSERT_TRUE(second->reattach(std::move(*detached), recorder));
  ASSERT_TRUE(run_until(*second, [&] { return recorder.closed == 1; }));
  EXPECT_EQ(recorder.received, "last");
  EXPECT_EQ(second->usage().bytes, 4u);
  EXPECT_EQ(pair.recorder.closed, 0);
}

}  // namespace
}  // namespace esc::io::test
