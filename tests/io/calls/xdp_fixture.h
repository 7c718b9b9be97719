// AF_XDP and bpf(2) need privileges, so here the seam answers these calls itself: each new descriptor is a
// memory file, which also holds the rings of a socket. tests/e2e/suites/lanes.py uses the real kernel.
#pragma once

#include <linux/bpf.h>
#include <linux/if_xdp.h>
#include <sys/mman.h>

#include "esc/io/ports.h"
#include "fixtures.h"

namespace esc::io::test {

struct XdpCallsTest : CallsTest {
  static constexpr xdp_ring_offset kRing{.producer = 0, .consumer = 64, .desc = 192, .flags = 128};
  static constexpr const char* kSocket = "/memfd:xdp (deleted)";

  XdpCallsTest() {
    const Which always{.times = kAlways};
    seam.replace("socket", [](const Call&) { return memory_file(); }, always);
    seam.replace("syscall",
                 [](const Call& call) {
                   return static_cast<int>(call.raw[1]) == BPF_MAP_UPDATE_ELEM ? 0 : memory_file();
                 },
                 {.containing = "bpf", .times = kAlways});
    seam.replace(
        "getsockopt",
        [](const Call& call) {
          *call.pointer<xdp_mmap_offsets>(3) = {kRing, kRing, kRing, kRing};
          return 0;
        },
        always);
    for (const char* name : {"setsockopt", "bind", "sendto", "recvfrom"}) seam.answer(name, 0, always);
  }
  static int memory_file() {
    const int fd = ::memfd_create("xdp", MFD_CLOEXEC);
    EXPECT_EQ(::ftruncate(fd, XDP_UMEM_PGOFF_COMPLETION_RING + kMiB), 0);
    return fd;
  }
  static Which bpf_command(bpf_cmd command, int times = 1) {
    return {.containing = "(bpf, " + std::to_string(command) + ")", .times = times};
  }

  PortRequest wanted{
      .card = {.name = "card0", .index = 7, .mtu = 1500}, .ip = INADDR_LOOPBACK, .first_port = 9400};
};

}  // namespace esc::io::test
