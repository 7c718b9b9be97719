// The program in a card's driver that hands the lanes' datagrams to their AF_XDP sockets, loaded by bpf(2).
#pragma once

#include <cstdint>

#include "descriptor.h"
#include "esc/io/ports.h"

namespace esc::io {

// Attached as long as it lives. A datagram is taken when it is for port `first_port + q` and arrives on queue
// q.
class XdpProgram {
 public:
  [[nodiscard]] Status attach(const PortsWanted& wanted);
  [[nodiscard]] Status add(std::uint32_t queue, int socket);

 private:
  Descriptor sockets_;  // by queue
  Descriptor program_;
  Descriptor link_;
};

}  // namespace esc::io
