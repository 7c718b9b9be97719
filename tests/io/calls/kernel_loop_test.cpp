// The system calls of the loop itself: wake-ups, the watch on a datagram port, and yielding.
#include <poll.h>
#include <sys/eventfd.h>

#include "esc/io/ports.h"
#include "fixtures.h"

namespace esc::io::test {
namespace {

struct KernelLoopCalls : LoopCallsTest {
  static constexpr const char* kEventfd = "anon_inode:[eventfd]";
  ~KernelLoopCalls() override { loop.reset(); }  // before its port

  void restart_with_port(LoopOptions options) {
    ports = open_udp_ports({.card = {.mtu = 1500}, .ip = INADDR_LOOPBACK}).value();
    options.port = ports[0].get();
    restart(options);
  }
  void receive_a_datagram() {
    std::ranges::fill(ports[0]->next(), std::byte{0});
    ports[0]->send(ports[0]->address(), 8);
    ports[0]->flush();
    pollfd readable{.fd = ports[0]->descriptor(), .events = POLLIN, .revents = 0};
    EXPECT_EQ(::poll(&readable, 1, 10'000), 1);
    loop->poll(0);
  }

  Ports ports;
};

TEST_F(KernelLoopCalls, the_eventfd_is_blocking_and_each_error_of_it_is_reported) {
  (void)make_loop(small_loop());
  EXPECT_EQ(seam.take({"eventfd", "close"}), calls({{"eventfd", 0, EFD_CLOEXEC}, {"close", kEventfd}}));
  for (const int error : {EINVAL, EMFILE, ENFILE, ENODEV, ENOMEM}) {
    seam.fail("eventfd", error);
    expect_failure(KernelLoop::create(small_loop()), Errc::io_error, error, "eventfd");
  }
}

TEST_F(KernelLoopCalls, wake_is_one_write_and_the_loop_reads_the_eventfd_again_after_any_result) {
  const std::string read = calls({{"READ", kEventfd, 8, 0, 0}});
  seam.fail("READ", EINTR);
  loop->wake();
  ASSERT_TRUE(poll_until([&] { return seam.count("READ") == 2; }));
  EXPECT_EQ(seam.take(), calls({{"write", kEventfd, 8}}) + read + read);
  seam.fail("write", EAGAIN);
  loop->wake();
  EXPECT_EQ(seam.count("write"), 1);
}

TEST_F(KernelLoopCalls, a_rejected_ring_message_is_replaced_by_a_write_to_the_eventfd) {
  const auto target = make_loop(small_loop());
  target->poll(0);
  const std::string message = calls({{"MSG_RING", "anon_inode:[io_uring]", "IOSQE_CQE_SKIP_SUCCESS"}});
  for (const int error : {0, EOVERFLOW, EBADFD, ENOMEM, EOWNERDEAD}) {
    const std::uint64_t wakes = target->stats().wakes_received;
    if (error != 0) seam.fail("MSG_RING", error);
    target->wake_from(*loop);
    ASSERT_TRUE(poll_until([&] { return target->poll(0), target->stats().wakes_received > wakes; }));
    EXPECT_EQ(seam.take({"MSG_RING", "write"}),
              message + (error == 0 ? "" : calls({{"write", kEventfd, 8}})));
  }
}

TEST_F(KernelLoopCalls, a_port_is_watched_only_for_a_sleep_and_again_after_an_error) {
  seam.advance_clock(0);
  restart_with_port(small_loop());
  loop->poll(0);
  EXPECT_EQ(seam.count("POLL_ADD"), 0);
  seam.fail("POLL_ADD", ENOMEM);
  ASSERT_TRUE(poll_until([&] { return seam.count("POLL_ADD") == 2; }));
  loop->poll(loop->now() + kMicrosecond);
  EXPECT_EQ(seam.take({"POLL_ADD"}), calls({{"POLL_ADD", "socket", POLLIN}, {"POLL_ADD", "socket", POLLIN}}));
}

TEST_F(KernelLoopCalls, a_card_is_polled_only_while_a_socket_reports_its_queue) {
  seam.advance_clock(0);
  LoopOptions options = small_loop();
  options.poll_cards = kMillisecond;
  report_kernel("6.11.0", kAlways);
  seam.answer("io_uring_register", 0);  // IORING_REGISTER_NAPI, which the kernel of this machine may lack
  restart_with_port(options);
  seam.fail("getsockopt", ENOPROTOOPT);
  receive_a_datagram();
  receive_a_datagram();
  EXPECT_EQ(seam.take({"getsockopt"}), calls({{"getsockopt", "socket", SOL_SOCKET, SO_INCOMING_NAPI_ID}}));
  EXPECT_FALSE(loop->polls_card());
  seam.advance_clock(100 * kMillisecond);
  seam.replace("getsockopt", [](const Call& call) { return *call.pointer<unsigned>(3) = 8193, 0; });
  receive_a_datagram();
  EXPECT_TRUE(loop->polls_card());
  seam.advance_clock(30 * kSecond);
  loop->poll(0);
  EXPECT_FALSE(loop->polls_card());
}

TEST_F(KernelLoopCalls, a_spinning_loop_yields_only_while_durable_work_is_outstanding) {
  LoopOptions options = small_loop();
  options.spin_yield = true;
  restart(options);
  loop->poll(0);
  EXPECT_EQ(seam.count("sched_yield"), 0);
  DiskOp sync{.kind = DiskOp::Kind::sync_dir, .path = directory.c_str(), .done = [](DiskOp&) {}};
  seam.fail("io_uring_submit_and_get_events", EAGAIN);  // keeps the operation outstanding
  loop->submit(sync);
  loop->poll(0);
  EXPECT_EQ(seam.count("sched_yield"), 1);
  EXPECT_TRUE(poll_until([&] { return !sync.in_flight; }));
}

// The monotonic clock does not jump, and only CLOCK_BOOTTIME counts a suspend.
TEST_F(KernelLoopCalls, each_kind_of_time_comes_from_its_own_clock) {
  const auto expect_clock = [&](clockid_t clock, const std::function<std::int64_t()>& read) {
    seam.replace("clock_gettime", [clock](const Call& call) {
      EXPECT_EQ(call.raw[0], clock);
      return *call.pointer<timespec>(1) = {.tv_sec = 7, .tv_nsec = 0}, 0;
    });
    return read();
  };
  EXPECT_EQ(expect_clock(CLOCK_REALTIME, [&] { return loop->wall_ms(); }), 7000);
  EXPECT_EQ(expect_clock(CLOCK_BOOTTIME, [&] { return loop->since_boot(); }), 7 * kSecond);
  seam.advance_clock(1000 * kSecond);
  const Nanos before = loop->exact();
  seam.advance_clock(5);
  EXPECT_EQ(loop->exact(), before + 5);
}

}  // namespace
}  // namespace esc::io::test
