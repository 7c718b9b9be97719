// Ports for datagrams by DPDK. In a build without it both functions say so.
//
// Threading and errors: as in esc/io/ports.h.
#pragma once

#include <string>

#include "esc/io/ports.h"

namespace esc::dpdk {

// Whether this process could, without touching the device: an address on the PCI bus, or one of the kernel's
// interfaces, which DPDK then uses through a packet socket.
[[nodiscard]] Status may_open_ports(const std::string& device);
// Once in a process. DPDK's own thread runs on `cpus`, such as "0-1,4". There may be fewer ports than wanted:
// one, when the device cannot steer datagrams to queues.
[[nodiscard]] Result<io::Ports> open_ports(const io::PortsWanted& wanted, const std::string& cpus);

}  // namespace esc::dpdk
