// The program in a card's driver that hands the lanes' datagrams to their AF_XDP sockets, loaded by bpf(2).
#pragma once

#include <cstdint>

#include "descriptor.h"
#include "esc/io/ports.h"

namespace esc::io {

// The largest MTU whose packets fill one buffer in all known drivers. That of `ice` is the lowest.
inline constexpr std::uint32_t kXdpBufferMtu = 3046;

// Attached as long as it lives. A datagram is taken when it is for port `first_port + q` and arrives on queue
// q.
class XdpProgram {
 public:
  [[nodiscard]] Status attach(const PortsWanted& wanted);
  [[nodiscard]] Status add(std::uint32_t queue, int socket);

 private:
  [[nodiscard]] Status load_and_link(const PortsWanted& wanted, std::uint32_t flags);

  Descriptor sockets_;  // by queue
  Descriptor program_;
  Descriptor link_;
};

}  // namespace esc::io
