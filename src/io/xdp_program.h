// The XDP program that redirects peer datagrams to their AF_XDP sockets. It is loaded with bpf(2).
#pragma once

#include <cstdint>

#include "esc/io/descriptor.h"
#include "esc/io/ports.h"

namespace esc::io {

// The largest MTU at which a packet fits in one buffer in all known drivers. `ice` has the lowest limit.
inline constexpr std::uint32_t kXdpBufferMtu = 3046;

// The program stays attached for the lifetime of this object. It redirects a datagram that is addressed to
// port `first_port + q` and arrives on queue q.
class XdpProgram {
 public:
  [[nodiscard]] Status attach(const PortRequest& wanted);
  [[nodiscard]] Status add(std::uint32_t queue, int socket);

 private:
  [[nodiscard]] Status load_and_link(const PortRequest& wanted, std::uint32_t flags);

  Descriptor sockets_;  // BPF map from queue to socket
  Descriptor program_;
  Descriptor link_;
};

}  // namespace esc::io
