// The requests with which NetEngine accepts, connects, receives and closes, and what it does with their
// results.
#include <liburing.h>

#include "fixtures.h"

namespace esc::io::test {
namespace {

struct NetEngineCalls : NetCallsTest {
  static std::string multishot_receive(int buffer_group) {
    return calls({{"RECV_MULTISHOT", "socket", 0, 0, buffer_group, "IOSQE_BUFFER_SELECT"}});
  }
  // Opens a second listener whose first accept fails. Returns its port.
  std::uint16_t listen_with_failing_accept(int error) {
    const std::uint64_t errors_before = loop->stats().accept_errors;
    seam.forget();
    seam.fail("MULTISHOT_ACCEPT", error);
    const std::uint16_t second = loop->transport().listen("127.0.0.1", 0, acceptor).value();
    EXPECT_TRUE(poll_until([&] { return loop->stats().accept_errors == errors_before + 1; }));
    loop->poll(0);
    return second;
  }
  void expect_accepting(std::uint16_t second) {
    const std::size_t before = acceptor.sockets.size();
    const Peer peer(second);
    EXPECT_TRUE(poll_until([&] { return acceptor.sockets.size() == before + 1; }));
    loop->transport().stop_listening();
    loop->flush();
  }
};

TEST_F(NetEngineCalls, one_multishot_accept_serves_a_listener_until_it_stops) {
  const std::uint16_t second = loop->transport().listen("127.0.0.1", 0, acceptor).value();
  const Peer first_peer(second);
  const Peer second_peer(second);
  ASSERT_TRUE(poll_until([&] { return acceptor.sockets.size() == 2; }));
  EXPECT_EQ(seam.take({"MULTISHOT_ACCEPT", "ACCEPT"}), calls({{"MULTISHOT_ACCEPT", "socket", SOCK_CLOEXEC}}));
  seam.fail("shutdown", ENOTCONN);
  loop->transport().stop_listening();
  loop->poll(0);
  loop->poll(0);
  EXPECT_EQ(seam.take(), calls({{"shutdown", "socket", SHUT_RDWR}, {"close", "socket"}, {"CANCEL64", 0}}));
  EXPECT_EQ(loop->stats().accept_errors, 0u);
}

TEST_F(NetEngineCalls, an_error_of_one_pending_connection_does_not_delay_the_next_accept) {
  seam.advance_clock(0);
  for (const int error : {ECONNABORTED, EINTR, EPROTO, ENETDOWN, ENOPROTOOPT, EHOSTDOWN, ENONET, EHOSTUNREACH,
                          EOPNOTSUPP, ENETUNREACH}) {
    SCOPED_TRACE(std::strerror(error));
    const std::uint16_t second = listen_with_failing_accept(error);
    ASSERT_EQ(seam.count("MULTISHOT_ACCEPT"), 2);
    expect_accepting(second);
  }
}

TEST_F(NetEngineCalls, an_error_that_would_recur_pauses_accepting_for_100_ms) {
  for (const int error : {EMFILE, ENFILE, ENOBUFS, ENOMEM, EPERM, EINVAL, EAGAIN}) {
    SCOPED_TRACE(std::strerror(error));
    seam.advance_clock(0);
    loop->poll(0);
    const std::uint16_t second = listen_with_failing_accept(error);
    for (const Nanos time : {99 * kMillisecond, kMillisecond}) {
      EXPECT_EQ(seam.count("MULTISHOT_ACCEPT"), 1);
      seam.advance_clock(time);
      loop->poll(0);
      loop->flush();
    }
    ASSERT_EQ(seam.count("MULTISHOT_ACCEPT"), 2);
    expect_accepting(second);
  }
}

TEST_F(NetEngineCalls, a_socket_that_is_accepted_after_the_listener_has_stopped_is_closed) {
  const auto late = accepted();
  seam.answer("MULTISHOT_ACCEPT", late->fd);
  ASSERT_TRUE(loop->transport().listen("127.0.0.1", 0, acceptor));
  loop->flush();
  loop->transport().stop_listening();
  EXPECT_TRUE(poll_until([&] { return late->peer.closed_by_other_side(); }));
  EXPECT_TRUE(acceptor.sockets.empty());
}

TEST_F(NetEngineCalls, a_connection_receives_and_sends_only_after_connect_has_succeeded) {
  Recorder events(*loop);
  events.id = loop->connect("127.0.0.1", port, events).value();
  loop->send(events.id, {});
  ASSERT_TRUE(poll_until([&] { return events.sent == 1; }));
  EXPECT_EQ(seam.take({"CONNECT", "RECV_MULTISHOT", "SEND"}),
            calls({{"CONNECT", "socket", address}}) + multishot_receive(0) +
                calls({{"SEND", "socket", 0, MSG_NOSIGNAL | MSG_WAITALL}}));
  close(events);
}

TEST_F(NetEngineCalls, each_error_of_connect_closes_the_socket_and_is_reported_once) {
  for (const int error : {EACCES, EADDRINUSE, EADDRNOTAVAIL, EAFNOSUPPORT, EAGAIN, EALREADY, ECONNREFUSED,
                          ECONNRESET, EHOSTUNREACH, EINTR, ENETUNREACH, EPERM, ETIMEDOUT}) {
    SCOPED_TRACE(std::strerror(error));
    Recorder events(*loop);
    seam.fail("CONNECT", error);
    loop->send(loop->connect("127.0.0.1", port, events).value(), {});
    expect_closed(events, error == ETIMEDOUT ? Errc::timeout : Errc::io_error);
    EXPECT_EQ(events.connected + events.sent, 0);
    EXPECT_EQ(seam.take({"CONNECT", "RECV_MULTISHOT", "SEND", "close"}),
              calls({{"CONNECT", "socket", address}, {"close", "socket"}}));
  }
}

TEST_F(NetEngineCalls, each_error_of_receive_closes_only_that_connection) {
  for (const int error :
       {ECONNRESET, ECONNREFUSED, ENOTCONN, ENOMEM, EINVAL, EHOSTUNREACH, EPIPE, ETIMEDOUT, EINTR, EAGAIN}) {
    SCOPED_TRACE(std::strerror(error));
    const auto client = accepted();
    seam.fail("RECV_MULTISHOT", error);
    adopt(*client);
    expect_closed(client->events, error == ETIMEDOUT ? Errc::timeout : Errc::io_error);
    EXPECT_EQ(seam.take({"RECV_MULTISHOT", "close"}), multishot_receive(0) + calls({{"close", "socket"}}));
    expect_alive(*bystander);
  }
}

TEST_F(NetEngineCalls, a_cancelled_receive_is_armed_again) {
  const auto client = accepted();
  seam.fail("RECV_MULTISHOT", ECANCELED);
  adopt(*client);
  expect_alive(*client);
  EXPECT_EQ(seam.count("RECV_MULTISHOT"), 2);
  close(client->events);
}

TEST_F(NetEngineCalls, without_buffers_a_client_receives_one_short_piece_and_then_waits_for_a_buffer) {
  const std::string short_receive =
      calls({{"RECV", "socket", kShortReceiveBytes, 0, 2, "IOSQE_BUFFER_SELECT"}});
  for (const bool short_buffers_too : {false, true}) {
    const auto client = accepted();
    seam.fail("RECV_MULTISHOT", ENOBUFS);
    if (short_buffers_too) seam.fail("RECV", ENOBUFS);
    adopt(*client);
    expect_alive(*client);
    EXPECT_EQ(seam.take({"RECV_MULTISHOT", "RECV"}),
              multishot_receive(0) + short_receive + multishot_receive(0));
    close(client->events);
  }
}

TEST_F(NetEngineCalls, a_link_receives_only_into_the_buffers_of_links) {
  const auto link = accepted();
  seam.fail("RECV_MULTISHOT", ENOBUFS);
  adopt_link(*link);
  expect_alive(*link);
  EXPECT_EQ(seam.take({"RECV_MULTISHOT", "RECV"}), multishot_receive(1) + multishot_receive(1));
  close(link->events);
}

TEST_F(NetEngineCalls, pause_cancels_only_the_receive) {
  loop->pause_receive(bystander->events.id);
  loop->poll(0);
  EXPECT_EQ(seam.take(), calls({{"CANCEL64", 0}}));
  loop->resume_receive(bystander->events.id);
  ASSERT_TRUE(poll_until([&] { return seam.count("RECV_MULTISHOT") > 0; }));
  EXPECT_EQ(seam.take(), multishot_receive(0));
}

TEST_F(NetEngineCalls, close_cancels_all_requests_of_the_socket_before_it_closes_it_once) {
  for (const int error : {0, EINTR, EIO}) {
    const auto client = adopted();
    if (error != 0) seam.fail("close", error);
    close(client->events);
    EXPECT_EQ(seam.take(), calls({{"CANCEL_FD", "socket", IORING_ASYNC_CANCEL_FD | IORING_ASYNC_CANCEL_ALL},
                                  {"close", "socket"}}));
  }
}

TEST_F(NetEngineCalls, the_socket_stays_open_while_the_kernel_has_a_request_that_it_could_not_cancel) {
  for (const int error : {EALREADY, ENOENT}) {
    const auto client = adopted();
    seam.fail("CANCEL_FD", error);
    loop->close(client->events.id);
    for (int polls = 0; polls < 3; ++polls) loop->poll(0);
    EXPECT_EQ(client->events.closed + seam.count("close"), 0);
    client->peer.close();
    expect_closed(client->events, Errc::closed);
  }
}

TEST_F(NetEngineCalls, reset_on_close_sets_a_linger_time_of_zero) {
  const auto client = adopted();
  seam.fail("setsockopt", EINVAL);
  loop->reset_on_close(client->events.id);
  EXPECT_EQ(seam.take(), calls({{"setsockopt", "socket", SOL_SOCKET, SO_LINGER, 1, 0}}));
  close(client->events);
}

TEST_F(NetEngineCalls, a_socket_for_which_no_slot_is_free_is_closed) {
  std::vector<std::unique_ptr<Client>> clients;
  while (loop->connections_open() < small_loop().connections_max) clients.push_back(adopted());
  Recorder events(*loop);
  EXPECT_EQ(loop->connect("127.0.0.1", port, events).error(), Errc::busy);
  EXPECT_EQ(seam.take({"close"}), calls({{"close", "socket"}}));
  for (const auto& client : clients) close(client->events);
}

}  // namespace
}  // namespace esc::io::test
