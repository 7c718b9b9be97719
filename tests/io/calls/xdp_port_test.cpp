// The system calls of an AF_XDP port, and what it does with their results.
#include <linux/capability.h>

#include "xdp_fixture.h"

namespace esc::io::test {
namespace {

struct XdpPortCalls : XdpCallsTest {
  // Writes a word of a ring, as the driver would.
  static void set_ring_word(const Port& port, std::uint64_t ring, std::uint64_t offset, std::uint32_t value) {
    EXPECT_EQ(::pwrite(port.descriptor(), &value, sizeof value, static_cast<off_t>(ring + offset)), 4);
  }
  static void send(Port& port, int datagrams) {
    for (int i = 0; i < datagrams; ++i) port.send(port.address(), 8);
    port.flush();
  }
  void grant(std::uint64_t capabilities) {
    const auto report = [capabilities](const Call& call) {
      call.pointer<__user_cap_data_struct>(2)[0].effective = static_cast<std::uint32_t>(capabilities);
      call.pointer<__user_cap_data_struct>(2)[1].effective = static_cast<std::uint32_t>(capabilities >> 32);
      return 0;
    };
    seam.replace("syscall", report, {.containing = "capget"});
  }
};

TEST_F(XdpPortCalls, the_socket_gets_its_memory_and_rings_before_it_is_bound) {
  constexpr int kAccess = PROT_READ | PROT_WRITE;
  constexpr int kShared = MAP_SHARED | MAP_POPULATE;
  for (const bool zero_copy : {false, true}) {
    wanted.zero_copy = zero_copy;
    ASSERT_TRUE(open_xdp_ports(wanted));
    EXPECT_EQ(seam.take({"socket", "mmap", "setsockopt", "getsockopt", "bind"}),
              calls({{"socket", AF_XDP, SOCK_RAW | SOCK_CLOEXEC},
                     {"mmap", 4 * kMiB, kAccess, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, 0},
                     {"setsockopt", kSocket, SOL_XDP, XDP_UMEM_REG},
                     {"setsockopt", kSocket, SOL_XDP, XDP_UMEM_FILL_RING, 512},
                     {"setsockopt", kSocket, SOL_XDP, XDP_UMEM_COMPLETION_RING, 512},
                     {"setsockopt", kSocket, SOL_XDP, XDP_RX_RING, 512},
                     {"setsockopt", kSocket, SOL_XDP, XDP_TX_RING, 512},
                     {"getsockopt", kSocket, SOL_XDP, XDP_MMAP_OFFSETS},
                     {"mmap", kRing.desc + 4096, kAccess, kShared, XDP_UMEM_PGOFF_FILL_RING},
                     {"mmap", kRing.desc + 4096, kAccess, kShared, XDP_UMEM_PGOFF_COMPLETION_RING},
                     {"mmap", kRing.desc + 8192, kAccess, kShared, XDP_PGOFF_RX_RING},
                     {"mmap", kRing.desc + 8192, kAccess, kShared, XDP_PGOFF_TX_RING},
                     {"bind", kSocket, 7, 0, XDP_USE_NEED_WAKEUP | (zero_copy ? XDP_ZEROCOPY : XDP_COPY)}}));
  }
}

TEST_F(XdpPortCalls, a_failure_at_any_step_of_the_setup_releases_everything) {
  for (const auto& [name, steps] :
       {std::pair{"socket", 1}, {"mmap", 5}, {"setsockopt", 5}, {"getsockopt", 1}}) {
    for (int step = 0; step < steps; ++step) {
      for (const int error : {ENOMEM, ENOBUFS, EINVAL}) {
        seam.fail(name, error, {.skip = step});
        expect_failure(open_xdp_ports(wanted), Errc::no_space, error, "locked memory");
      }
    }
  }
  EXPECT_EQ(seam.count("bind"), 0);
  EXPECT_GT(seam.count("munmap"), 0);
}

TEST_F(XdpPortCalls, an_error_of_bind_names_the_queue_and_a_busy_queue_is_waited_for) {
  wanted.count = 2;
  for (const int error : {EINVAL, ENODEV, ENETDOWN, ENOMEM, EOPNOTSUPP}) {
    seam.fail("bind", error, {.skip = 1});
    expect_failure(open_xdp_ports(wanted), Errc::unsupported, error, "queue 1 of card0");
  }
  wanted.zero_copy = true;
  seam.fail("bind", EOPNOTSUPP);
  expect_failure(open_xdp_ports(wanted), Errc::unsupported, EOPNOTSUPP, "datagram_zero_copy = false");
  seam.fail("bind", EBUSY, {.times = 200});
  expect_failure(open_xdp_ports(wanted), Errc::unsupported, EBUSY, "no other program");
  seam.fail("bind", EBUSY, {.times = 199});
  EXPECT_TRUE(open_xdp_ports(wanted));
}

TEST_F(XdpPortCalls, a_send_wakes_the_driver_only_on_request_and_repeats_only_after_eagain) {
  const Ports ports = open_xdp_ports(wanted).value();
  Port& port = *ports[0];
  send(port, 64);
  EXPECT_EQ(seam.count("sendto"), 0);
  set_ring_word(port, XDP_PGOFF_TX_RING, kRing.flags, XDP_RING_NEED_WAKEUP);
  const std::string wake = calls({{"sendto", 0, MSG_DONTWAIT}});
  for (const int error : {0, EBUSY, ENOBUFS, ENETDOWN, ENXIO}) {
    seam.fail("sendto", error);
    send(port, 1);
    EXPECT_EQ(seam.take({"sendto"}), wake) << std::strerror(error);
  }
  seam.fail("sendto", EAGAIN, {.times = kAlways});
  send(port, 1);
  EXPECT_EQ(seam.take({"sendto"}), wake + wake + wake) << "the kernel takes 32 of the 70 packets in one call";
}

TEST_F(XdpPortCalls, a_receive_wakes_the_driver_only_on_request_and_ignores_its_errors) {
  const Ports ports = open_xdp_ports(wanted).value();
  Port& port = *ports[0];
  std::uint32_t produced = 0;
  set_ring_word(port, XDP_PGOFF_RX_RING, kRing.producer, ++produced);
  EXPECT_EQ(port.receive(), 1u);
  EXPECT_EQ(seam.count("recvfrom"), 0);
  set_ring_word(port, XDP_UMEM_PGOFF_FILL_RING, kRing.flags, XDP_RING_NEED_WAKEUP);
  for (const int error : {0, EAGAIN, ENETDOWN, ENXIO}) {
    set_ring_word(port, XDP_PGOFF_RX_RING, kRing.producer, ++produced);
    seam.fail("recvfrom", error);
    EXPECT_EQ(port.receive(), 1u);
    EXPECT_EQ(seam.take({"recvfrom"}), calls({{"recvfrom", 0, MSG_DONTWAIT}}));
  }
}

TEST_F(XdpPortCalls, the_check_names_missing_capabilities_and_then_tries_a_socket) {
  constexpr std::uint64_t kNetwork = 1u << CAP_NET_RAW | 1u << CAP_NET_ADMIN;
  grant(0);
  EXPECT_TRUE(may_open_xdp_ports().error().message.contains("lacks CAP_NET_RAW CAP_NET_ADMIN CAP_BPF:"));
  for (const int enough : {CAP_BPF, CAP_SYS_ADMIN}) {
    grant(kNetwork | std::uint64_t{1} << enough);
    EXPECT_TRUE(may_open_xdp_ports());
  }
  for (const int error : kSocketErrors) {
    seam.fail("syscall", EINVAL, {.containing = "capget"});
    seam.fail("socket", error);
    expect_failure(may_open_xdp_ports(), Errc::unsupported, error, "CONFIG_XDP_SOCKETS");
  }
}

TEST_F(XdpPortCalls, zero_copy_gets_chunks_for_the_receive_ring_of_the_card_too) {
  wanted.card.receive_ring = 2048;
  wanted.zero_copy = true;
  const Ports ports = open_xdp_ports(wanted).value();
  EXPECT_EQ(seam.take({"setsockopt"}), calls({{"setsockopt", kSocket, SOL_XDP, XDP_UMEM_REG},
                                              {"setsockopt", kSocket, SOL_XDP, XDP_UMEM_FILL_RING, 4096},
                                              {"setsockopt", kSocket, SOL_XDP, XDP_UMEM_COMPLETION_RING, 512},
                                              {"setsockopt", kSocket, SOL_XDP, XDP_RX_RING, 4096},
                                              {"setsockopt", kSocket, SOL_XDP, XDP_TX_RING, 512}}));
  std::uint32_t offered = 0;
  ASSERT_EQ(::pread(ports[0]->descriptor(), &offered, 4, XDP_UMEM_PGOFF_FILL_RING + kRing.producer), 4);
  EXPECT_EQ(offered, 2048u + 512u);
}

}  // namespace
}  // namespace esc::io::test
