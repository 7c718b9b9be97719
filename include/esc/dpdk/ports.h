// Datagram ports that use DPDK. In a build without DPDK, may_open_ports() and open_ports() return an error.
//
// The threading and error conventions of esc/io/ports.h apply.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "esc/io/ports.h"

namespace esc::dpdk {

// Checks whether this process can use the network device. The check does not modify the device. `device` is a
// PCI address or the name of a kernel interface. DPDK accesses a kernel interface through a packet socket.
[[nodiscard]] Status may_open_ports(const std::string& device);
// Initializes DPDK and opens the ports. Call it at most once per process. DPDK's own threads run on `cpus`.
// If the device has too few queues or cannot steer datagrams to them, the function returns fewer ports than
// requested and adds the cause to `warnings`.
[[nodiscard]] Result<io::Ports> open_ports(const io::PortRequest& wanted,
                                           const std::vector<std::uint32_t>& cpus,
                                           std::vector<std::string>& warnings);
// Returns true if the device has been reset externally since the last call. A reset stops its traffic. Any
// thread may call this function.
[[nodiscard]] bool take_reset();

}  // namespace esc::dpdk
