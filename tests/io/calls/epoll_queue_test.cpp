// The socket calls of the epoll backend, and their errors.
#include <sys/epoll.h>

#include "fixtures.h"

namespace esc::io::test {
namespace {

struct EpollQueueCalls : NetCallsTest {
  EpollQueueCalls() : NetCallsTest(Backend::epoll) {}
  static std::string change(int operation, std::uint32_t events) {
    return calls({{"epoll_ctl", operation, "socket", events}});
  }
};

TEST_F(EpollQueueCalls, the_backend_makes_no_call_of_io_uring) {
  const auto other = make_loop(loop->options());
  other->poll(other->now() + kMicrosecond);
  const std::string made = seam.take();
  EXPECT_TRUE(made.starts_with(calls({{"epoll_create1", EPOLL_CLOEXEC}}))) << made;
  EXPECT_FALSE(made.contains("io_uring")) << made;
}

TEST_F(EpollQueueCalls, a_failed_setup_is_reported) {
  seam.fail("epoll_create1", EMFILE);
  expect_failure(KernelLoop::create(loop->options()), Errc::no_space, EMFILE, "RLIMIT_NOFILE");
  seam.fail("epoll_ctl", ENOSPC);
  expect_failure(KernelLoop::create(loop->options()), Errc::no_space, ENOSPC, "max_user_watches");
}

TEST_F(EpollQueueCalls, a_request_and_its_response_take_one_call_each) {
  expect_alive(*bystander);
  EXPECT_EQ(seam.take({"recvfrom", "sendmsg", "epoll_ctl"}),
            calls({{"recvfrom", 8192, MSG_DONTWAIT}, {"sendmsg", "socket", 4, MSG_NOSIGNAL | MSG_DONTWAIT}}));
}

TEST_F(EpollQueueCalls, a_wake_up_does_not_change_the_watched_descriptors) {
  for (int round = 0; round < 2; ++round) {
    loop->wake();
    loop->poll(0);
  }
  const std::string read = calls({{"read", "anon_inode:[eventfd]", 8}});
  EXPECT_EQ(seam.take({"read", "epoll_ctl"}), read + read);
}

TEST_F(EpollQueueCalls, without_epoll_pwait2_a_timeout_is_rounded_up_to_milliseconds) {
  seam.advance_clock(0);
  for (const int error : {ENOSYS, EPERM}) {
    const auto other = make_loop(loop->options());
    seam.fail("syscall", EINTR);
    other->poll(0);
    seam.fail("syscall", error);
    other->poll(other->now() + 1100 * kMicrosecond);
    other->poll(0);
    EXPECT_EQ(seam.take({"syscall", "epoll_wait"}), calls({{"syscall", "epoll_pwait2"},
                                                           {"syscall", "epoll_pwait2"},
                                                           {"epoll_wait", 2},
                                                           {"epoll_wait", 0}}));
  }
}

TEST_F(EpollQueueCalls, a_send_waits_for_room_in_the_socket_buffer) {
  const std::string text(20'000, 'x');  // too long for a quiet send
  for (const int error : {EAGAIN, EINTR}) {
    seam.fail("sendmsg", error);
    send(*bystander, text);
    expect_delivery(*bystander, text);
    EXPECT_EQ(seam.take({"epoll_ctl"}),
              change(EPOLL_CTL_MOD, EPOLLIN | EPOLLOUT) + change(EPOLL_CTL_MOD, EPOLLIN));
  }
}

TEST_F(EpollQueueCalls, a_failed_call_closes_only_its_connection) {
  const std::string text = "text";
  for (const auto& [error, reason] : {std::pair(ECONNRESET, Errc::io_error), {ETIMEDOUT, Errc::timeout}}) {
    const auto reader = adopted();
    seam.fail("recvfrom", error);
    EXPECT_TRUE(reader->peer.write(text));
    expect_closed(reader->events, reason);
    EXPECT_EQ(seam.take({"epoll_ctl", "close"}), change(EPOLL_CTL_DEL, 0) + calls({{"close", "socket"}}));
    const auto writer = adopted();
    seam.fail("sendmsg", error);
    send(*writer, text);
    expect_closed(writer->events, reason);
  }
  for (const int error : {ENOSPC, ENOMEM}) {
    const auto client = accepted();
    seam.fail("epoll_ctl", error);
    adopt(*client);
    expect_closed(client->events, Errc::io_error);
  }
}

TEST_F(EpollQueueCalls, a_receive_that_finds_nothing_keeps_waiting) {
  seam.fail("recvfrom", EAGAIN);
  seam.fail("recvfrom", EINTR);
  expect_alive(*bystander);
}

TEST_F(EpollQueueCalls, accepting_continues_after_an_error) {
  seam.fail("accept4", ECONNABORTED);
  seam.fail("accept4", EMFILE);
  seam.fail("fcntl", EINVAL);
  const auto client = adopted();
  expect_alive(*client);
  EXPECT_EQ(loop->stats().accept_errors, 3u);
  close(client->events);
}

TEST_F(EpollQueueCalls, connecting_does_not_block_and_reports_each_failure) {
  for (const char* const call : {"fcntl", "connect", "getsockopt"}) {
    Recorder events(*loop);
    seam.fail(call, ENETUNREACH);
    events.id = loop->connect("127.0.0.1", port, events).value();
    expect_closed(events, Errc::io_error);
  }
  EXPECT_TRUE(
      seam.take({"fcntl", "connect"})
          .contains(calls({{"fcntl", "socket", F_SETFL, O_NONBLOCK}, {"connect", "socket", address}})));
}

}  // namespace
}  // namespace esc::io::test
