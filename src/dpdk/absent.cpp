// Stubs for a build without DPDK.
#include "esc/dpdk/ports.h"

namespace esc::dpdk {
namespace {

auto absent() {
  return fail(
      Errc::unsupported,
      "this escd was built without DPDK: set tuning.net.datagram_path = \"xdp\", or, on x86-64, install "
      "libdpdk-dev and rebuild in an empty build directory");
}

}  // namespace

Status may_open_ports(const std::string&) {
  return absent();
}

Result<io::Ports> open_ports(const io::PortRequest&, const std::vector<std::uint32_t>&,
                             std::vector<std::string>&) {
  return absent();
}

bool take_reset() {
  return false;
}

}  // namespace esc::dpdk
