// What the kernel would do for a port that bypasses it: Ethernet, IPv4 and UDP around a datagram, and answers
// to ARP. No options, fragments, VLANs or routes.
//
// Pure. What is read comes from the network and is never trusted.
#pragma once

#include <cstdint>

#include "esc/base/bytes.h"
#include "esc/io/datagrams.h"

namespace esc::io {

inline constexpr std::uint32_t kEthernetBytes = 14;
inline constexpr std::uint32_t kIpAndUdpBytes = 28;
inline constexpr std::uint32_t kEnvelopeBytes = kEthernetBytes + kIpAndUdpBytes;

// Writes the first kEnvelopeBytes of `packet`; the datagram is the rest. UDP has no checksum: frames have
// theirs.
void write_envelope(const DatagramAddress& from, const DatagramAddress& to, ByteSpan packet);
// The datagram in a packet to this address and port; otherwise empty.
[[nodiscard]] ByteSpan open_envelope(const DatagramAddress& own, ByteSpan packet);
// When the packet asks who has this address, it is made the answer.
[[nodiscard]] bool respond_to_arp(const DatagramAddress& own, ByteSpan packet);

}  // namespace esc::io
