// The requests with which NetEngine sends, and what it does with their results.
#include <liburing.h>
#include <linux/tcp.h>

#include "fixtures.h"
#include "io/pair.h"

namespace esc::io::test {
namespace {

struct NetSendCalls : NetCallsTest {
  static constexpr int kFlags = MSG_NOSIGNAL | MSG_WAITALL;
  static constexpr int kQuietFlags = MSG_NOSIGNAL | MSG_DONTWAIT;
  static constexpr int kReportUsage = 8;  // IORING_SEND_ZC_REPORT_USAGE

  std::unique_ptr<Client> zero_copy_link(int receive_buffer = 0) {
    auto link = accepted(receive_buffer);
    adopt_link(*link);
    loop->transport().allow_zero_copy(link->events.id);
    loop->flush();
    seam.forget();
    return link;
  }

  // Stops the clock, so that every poll with a deadline after now() waits.
  void stop_clock() {
    seam.advance_clock(0);
    loop->poll(0);
    seam.forget();
  }

  const std::string digits = "0123456789";
  const std::vector<std::string> parts = {"012", "34567", "89"};
  const std::string large = pattern(2000);
};

TEST_F(NetSendCalls, a_send_raises_no_sigpipe_and_lets_the_kernel_wait_for_room) {
  send(*bystander, digits);
  expect_delivery(*bystander, digits);
  loop->send(bystander->events.id, pieces_of(parts));
  expect_delivery(*bystander, digits);
  EXPECT_EQ(seam.take(), calls({{"SEND", "socket", 10, kFlags}, {"SENDMSG", "socket", "3+5+2", kFlags}}));
}

TEST_F(NetSendCalls, one_call_submits_and_waits_and_a_quiet_send_does_not_end_the_wait) {
  stop_clock();
  for (const bool quiet : {false, true}) {
    bystander->events.sent_may_wait = quiet;
    send(*bystander, digits);
    EXPECT_EQ(loop->poll(loop->now() + kMillisecond), 1u);
    const std::string made =
        seam.take({"io_uring_enter2", "io_uring_submit", "io_uring_submit_and_get_events"});
    constexpr unsigned kWait = IORING_ENTER_GETEVENTS | IORING_ENTER_EXT_ARG;
    constexpr unsigned kNoIowait = 1u << 7;  // depends on the kernel
    const auto wait = [&](unsigned flags) {
      return calls({{"io_uring_enter2", 1, quiet ? 2 : 1, flags, kMillisecond}});
    };
    EXPECT_TRUE(made == wait(kWait) || made == wait(kWait | kNoIowait)) << made;
    std::string read;
    EXPECT_TRUE(poll_until([&] { return (read += bystander->peer.read_available()) == digits; }));
    seam.forget();
  }
}

TEST_F(NetSendCalls, the_remainder_of_a_quiet_send_and_all_later_sends_wait_for_room) {
  for (const int remainder : {10, 6}) {
    const auto client = accepted();
    adopt(*client);
    client->events.sent_may_wait = true;
    stop_clock();
    if (remainder == 10) seam.fail("SEND", EAGAIN);
    if (remainder == 6) seam.shorten("SEND", 4);
    for (int i = 0; i < 3; ++i) {
      send(*client, digits);
      expect_delivery(*client, digits);
    }
    EXPECT_EQ(seam.take(), calls({{"SEND", "socket", 10, kQuietFlags},
                                  {"SEND", "socket", remainder, kFlags},
                                  {"SEND", "socket", 10, kFlags},
                                  {"SEND", "socket", 10, kFlags}}));
    close(client->events);
  }
}

TEST_F(NetSendCalls, quiet_sends_to_a_full_socket_lose_no_bytes) {
  stop_clock();
  const auto client = accepted(4096);
  const int buffer_bytes = 4096;
  ASSERT_EQ(::setsockopt(client->fd, SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof buffer_bytes), 0);
  adopt(*client);
  client->events.sent_may_wait = true;
  std::string all;
  for (int sends = 0; client->events.sent == sends; ++sends) {
    send(*client, large);
    all += large;
    ASSERT_EQ(loop->poll(loop->now() + kMicrosecond), 1u) << "a quiet send completes during its submission";
  }
  expect_delivery(*client, all);
  close(client->events);
}

TEST_F(NetSendCalls, a_short_send_continues_at_the_first_missing_byte) {
  seam.shorten("SEND", 4, {.times = 2});
  send(*bystander, digits);
  expect_delivery(*bystander, digits);
  EXPECT_EQ(
      seam.take(),
      calls({{"SEND", "socket", 10, kFlags}, {"SEND", "socket", 6, kFlags}, {"SEND", "socket", 2, kFlags}}));
  for (std::size_t bytes = 0; bytes < digits.size(); ++bytes) {
    seam.shorten("SENDMSG", bytes);
    loop->send(bystander->events.id, pieces_of(parts));
    expect_delivery(*bystander, digits);
  }
}

TEST_F(NetSendCalls, a_long_gather_list_may_stop_anywhere_around_the_end_of_a_request) {
  std::vector<std::string> many;
  for (std::size_t i = 0; i < 100; ++i) many.push_back(large.substr(2 * i, 2));
  for (const std::size_t bytes : {123u, 124u, 125u, 126u}) {  // a request takes 63 pieces
    seam.shorten("SENDMSG", bytes);
    loop->send(bystander->events.id, pieces_of(many));
    expect_delivery(*bystander, large.substr(0, 200));
  }
}

TEST_F(NetSendCalls, each_error_of_send_closes_only_that_connection_and_is_not_retried) {
  for (const int error : {EPIPE, ECONNRESET, ENOTCONN, ENOBUFS, ENOMEM, EINVAL, EMSGSIZE, EOPNOTSUPP, EACCES,
                          EHOSTUNREACH, EINTR, EAGAIN, ETIMEDOUT}) {
    for (const std::string name : {"SEND", "SENDMSG"}) {
      SCOPED_TRACE(name + ": " + std::strerror(error));
      const auto client = adopted();
      seam.fail(name, error);
      loop->send(client->events.id, std::span<const iovec>(pieces_of(parts)).first(name == "SEND" ? 1 : 3));
      expect_closed(client->events, error == ETIMEDOUT ? Errc::timeout : Errc::io_error);
      EXPECT_EQ(client->events.sent, 0);
      EXPECT_EQ(seam.count(name), 1);
      EXPECT_EQ(seam.count("close"), 1);
    }
    expect_alive(*bystander);
  }
}

TEST_F(NetSendCalls, a_rejected_zero_copy_send_is_repeated_as_a_plain_send) {
  for (const int error : {EOPNOTSUPP, EINVAL, ENOMEM, ENOBUFS}) {
    SCOPED_TRACE(std::strerror(error));
    const auto link = zero_copy_link();
    seam.fail("SENDMSG_ZC", error);
    for (int sends = 0; sends < 2; ++sends) {
      send(*link, large);
      expect_delivery(*link, large);
    }
    EXPECT_EQ(seam.take(), calls({{"SENDMSG_ZC", "socket", 2000, kFlags, kReportUsage},
                                  {"SEND", "socket", 2000, kFlags},
                                  {"SEND", "socket", 2000, kFlags}}));
    EXPECT_EQ(link->events.zero_copy_ended, 1);
    close(link->events);
  }
}

TEST_F(NetSendCalls, other_errors_of_a_zero_copy_send_close_the_connection) {
  for (const int error : {EPIPE, ECONNRESET, ETIMEDOUT}) {
    const auto link = zero_copy_link();
    seam.fail("SENDMSG_ZC", error);
    send(*link, large);
    expect_closed(link->events, error == ETIMEDOUT ? Errc::timeout : Errc::io_error);
    EXPECT_EQ(seam.count("SEND") + link->events.sent, 0);
  }
}

TEST_F(NetSendCalls, closing_with_unacknowledged_zero_copy_bytes_resets_the_connection) {
  const std::string stuck = pattern(64 * kKiB);
  for (const bool disconnect_fails : {false, true}) {
    const auto link = zero_copy_link(16 << 10);
    const std::uint64_t sent_before = loop->stats().sent_bytes;
    send(*link, stuck);
    ASSERT_TRUE(poll_until([&] { return loop->stats().sent_bytes == sent_before + stuck.size(); }));
    if (disconnect_fails) seam.fail("connect", EBUSY);
    close(link->events);
    EXPECT_EQ(seam.take({"setsockopt", "connect", "close"}),
              calls({{"setsockopt", "socket", SOL_SOCKET, SO_LINGER, 1, 0},
                     {"connect", "socket", "AF_UNSPEC"},
                     {"close", "socket"}}));
  }
}

TEST_F(NetSendCalls, progress_comes_from_tcp_info_and_is_zero_without_it) {
  const ConnectionId id = bystander->events.id;
  const auto report = [](const Call& call) {
    call.pointer<tcp_info>(3)->tcpi_bytes_acked = 11;
    call.pointer<tcp_info>(3)->tcpi_notsent_bytes = 22;
    return 0;
  };
  seam.replace("getsockopt", report, {.times = 2});
  EXPECT_EQ(loop->acknowledged_bytes(id), 11u);
  EXPECT_EQ(seam.take(), calls({{"getsockopt", "socket", IPPROTO_TCP, TCP_INFO}}));
  EXPECT_EQ(loop->unsent_bytes(id), 22u);
  for (const int error : kOptionErrors) {
    seam.fail("getsockopt", error, {.times = 2});
    EXPECT_EQ(loop->acknowledged_bytes(id) + loop->unsent_bytes(id), 0u);
  }
}

TEST_F(NetSendCalls, the_delay_of_input_is_measured_only_after_a_gap_between_polls_and_is_never_overstated) {
  const ConnectionId id = bystander->events.id;
  stop_clock();
  for (int polls = 0; polls < 10; ++polls) loop->poll(0);
  EXPECT_EQ(loop->input_delay(id), 0);
  EXPECT_EQ(seam.take(), "");

  seam.advance_clock(kSecond);
  loop->poll(0);
  seam.advance_clock(20 * kMillisecond);  // this time has passed since the poll, so it does not count
  seam.replace("clock_getres", [](const Call& call) {
    call.pointer<timespec>(1)->tv_nsec = 4 * kMillisecond;
    return 0;
  });
  seam.replace("getsockopt", [](const Call& call) {
    call.pointer<tcp_info>(3)->tcpi_last_data_recv = 500;
    return 0;
  });
  EXPECT_EQ(loop->input_delay(id), (500 - 20 - 4) * kMillisecond);
  EXPECT_EQ(seam.take(), calls({{"clock_getres", CLOCK_MONOTONIC_COARSE},
                                {"getsockopt", "socket", IPPROTO_TCP, TCP_INFO}}));
  for (const int error : kOptionErrors) {
    seam.fail("getsockopt", error);
    EXPECT_EQ(loop->input_delay(id), 0);
  }
}

}  // namespace
}  // namespace esc::io::test
