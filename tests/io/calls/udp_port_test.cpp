// The system calls of a UDP port, and what it does with their results.
#include <poll.h>

#include "esc/io/ports.h"
#include "fixtures.h"

namespace esc::io::test {
namespace {

struct UdpPortCalls : CallsTest, DatagramHandler {
  static Result<Ports> open(std::uint32_t count = 1, std::uint16_t first_port = 0) {
    return open_udp_ports(
        {.card = {.mtu = 1500}, .ip = INADDR_LOOPBACK, .first_port = first_port, .count = count});
  }
  void on_datagram(ByteSpan bytes) override { heard += as_text(bytes.subspan(8)); }

  void open_port() {
    port = std::move(open().value()[0]);
    port->listen(1, *this);
    seam.forget();
  }
  // The port sends one datagram for each letter to itself.
  void send(std::string_view letters) {
    for (const char letter : letters) {
      store_le(port->next().data(), std::uint64_t{1});
      port->next()[8] = static_cast<std::byte>(letter);
      port->send(port->address(), 9);
    }
    port->flush();
  }
  std::string receive(std::size_t letters) {
    pollfd readable{.fd = port->descriptor(), .events = POLLIN, .revents = 0};
    while (heard.size() < letters && ::poll(&readable, 1, 10'000) == 1 && port->receive() > 0) {
    }
    return std::exchange(heard, "");
  }

  std::unique_ptr<Port> port;
  std::string heard;
};

TEST_F(UdpPortCalls, the_socket_never_blocks_or_fragments_and_works_without_its_options) {
  seam.fail("setsockopt", ENOPROTOOPT, {.times = 3});
  const Ports ports = open().value();
  EXPECT_EQ(seam.take(), calls({{"socket", AF_INET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC},
                                {"bind", "socket", "127.0.0.1:0"},
                                {"getsockname", "socket"},
                                {"setsockopt", "socket", IPPROTO_IP, IP_MTU_DISCOVER, IP_PMTUDISC_PROBE},
                                {"setsockopt", "socket", SOL_SOCKET, SO_RCVBUF, 4 * kMiB},
                                {"setsockopt", "socket", SOL_SOCKET, SO_SNDBUF, 4 * kMiB}}));
}

TEST_F(UdpPortCalls, an_error_of_the_second_port_closes_the_first_too) {
  const auto expect_reported = [&](const char* name, Errors errors) {
    for (const int error : errors) {
      seam.fail(name, error, {.skip = 1});
      expect_failure(open(2), Errc::io_error, error, "on 127.0.0.1");
    }
  };
  expect_reported("socket", kSocketErrors);
  expect_reported("bind", {EACCES, EADDRNOTAVAIL, EINVAL});
  expect_reported("getsockname", {ENOBUFS});
  EXPECT_EQ(seam.slept(), 0);
}

TEST_F(UdpPortCalls, a_port_in_use_is_retried_for_two_seconds) {
  seam.fail("bind", EADDRINUSE, {.times = 200});
  expect_failure(open(1, 9400), Errc::io_error, EADDRINUSE, "UDP port 9400");
  EXPECT_EQ(seam.slept(), 1990 * kMillisecond);
  seam.fail("bind", EADDRINUSE, {.times = 199});
  EXPECT_TRUE(open());
}

TEST_F(UdpPortCalls, one_call_sends_all_datagrams_and_a_partial_send_continues) {
  open_port();
  send("");
  seam.replace("sendmmsg",
               [](const Call& call) { return ::sendmmsg(call.fd, call.pointer<mmsghdr>(1), 2, 0); });
  send("abcde");
  EXPECT_EQ(seam.take(), calls({{"sendmmsg", "socket", 5, 0}, {"sendmmsg", "socket", 3, 0}}));
  EXPECT_EQ(receive(5), "abcde");
}

TEST_F(UdpPortCalls, an_error_of_a_send_loses_only_that_datagram) {
  open_port();
  for (const int error :
       {EAGAIN, EINTR, EACCES, EPERM, EMSGSIZE, ENOBUFS, ENOMEM, ENETUNREACH, EHOSTUNREACH, ECONNREFUSED}) {
    seam.fail("sendmmsg", error);
    send("abc");
    EXPECT_EQ(receive(2), "bc") << std::strerror(error);
  }
}

TEST_F(UdpPortCalls, an_error_of_a_receive_delivers_nothing_and_loses_nothing) {
  open_port();
  for (const int error : {EAGAIN, EINTR, ENOMEM, ECONNREFUSED}) {
    send("a");
    seam.forget();
    seam.fail("recvmmsg", error);
    EXPECT_EQ(port->receive(), 0u);
    EXPECT_EQ(seam.take(), calls({{"recvmmsg", "socket", 32, 0}}));
    EXPECT_EQ(heard, "");
    EXPECT_EQ(receive(1), "a");
  }
}

}  // namespace
}  // namespace esc::io::test
