// Ports for datagrams by DPDK. In a build without it the first two functions say so.
//
// Threading and errors: as in esc/io/ports.h.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "esc/io/ports.h"

namespace esc::dpdk {

// Whether this process could, without touching the device: an address on the PCI bus, or one of the kernel's
// interfaces, which DPDK then uses through a packet socket.
[[nodiscard]] Status may_open_ports(const std::string& device);
// Once in a process. DPDK's own threads run on `cpus`. If the device has too few queues, or cannot steer
// datagrams to them, there are fewer ports than wanted, and `warnings` receives the cause.
[[nodiscard]] Result<io::Ports> open_ports(const io::PortsWanted& wanted,
                                           const std::vector<std::uint32_t>& cpus,
                                           std::vector<std::string>& warnings);
// True once after the device was reset from outside, which ends its traffic. Any thread may ask.
[[nodiscard]] bool take_reset();

}  // namespace esc::dpdk
