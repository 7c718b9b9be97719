// A minimal network stack for kernel-bypass ports. It writes and parses the Ethernet, IPv4 and UDP headers of
// a datagram (the envelope) and responds to ARP requests. It does not support IP options, fragments, VLANs or
// routing.
//
// The functions do no I/O and treat received packets as untrusted.
#pragma once

#include <cstdint>

#include "esc/base/bytes.h"
#include "esc/io/datagrams.h"

namespace esc::io {

inline constexpr std::uint32_t kEthernetBytes = 14;
inline constexpr std::uint32_t kIpAndUdpBytes = 28;
inline constexpr std::uint32_t kEnvelopeBytes = kEthernetBytes + kIpAndUdpBytes;

// Writes the headers into the first kEnvelopeBytes of `packet`. The rest of `packet` is the payload. The UDP
// checksum is omitted because the payload has its own.
void write_envelope(const DatagramAddress& from, const DatagramAddress& to, ByteSpan packet);
// Returns the UDP payload if the packet is addressed to `own`, and an empty span otherwise.
[[nodiscard]] ByteSpan open_envelope(const DatagramAddress& own, ByteSpan packet);
// Turns an ARP request for `own` into its reply, in place. Returns false for any other packet.
[[nodiscard]] bool respond_to_arp(const DatagramAddress& own, ByteSpan packet);

}  // namespace esc::io
