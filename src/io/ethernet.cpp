#include "esc/io/ethernet.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "esc/base/assert.h"

namespace esc::io {
namespace {

constexpr std::uint16_t kTypeIp = 0x0800;
constexpr std::uint8_t kVersionAndLength = 0x45;
constexpr std::uint16_t kDoNotFragment = 0x4000;
constexpr std::uint16_t kFragmentBits = 0x3fff;
constexpr std::uint8_t kHops = 64;
constexpr std::uint8_t kProtocolUdp = 17;
constexpr std::size_t kIpBytes = 20;
constexpr std::size_t kUdpBytes = 8;
constexpr std::size_t kArpBytes = 28;
// The fixed bytes of an ARP request for IPv4 over Ethernet, starting at the EtherType.
constexpr std::array<std::uint8_t, 10> kArpRequest = {0x08, 0x06, 0, 1, 0x08, 0x00, 6, 4, 0, 1};

// Computes the IPv4 header checksum (RFC 1071).
std::uint16_t ip_checksum(const std::byte* header) {
  std::uint32_t sum = 0;
  for (std::size_t at = 0; at < kIpBytes; at += 2) sum += load_be<std::uint16_t>(header + at);
  sum = (sum & 0xffff) + (sum >> 16);
  return static_cast<std::uint16_t>(~(sum + (sum >> 16)));
}

}  // namespace

void write_envelope(const DatagramAddress& from, const DatagramAddress& to, ByteSpan packet) {
  ESC_ASSERT(packet.size() >= kEnvelopeBytes);
  std::byte* const ethernet = packet.data();
  std::memset(ethernet, 0, kEnvelopeBytes);
  std::memcpy(ethernet, to.link.data(), 6);
  std::memcpy(ethernet + 6, from.link.data(), 6);
  store_be(ethernet + 12, kTypeIp);

  std::byte* const ip = ethernet + kEthernetBytes;
  store_be(ip, kVersionAndLength);
  store_be(ip + 2, static_cast<std::uint16_t>(packet.size() - kEthernetBytes));
  store_be(ip + 6, kDoNotFragment);
  store_be(ip + 8, kHops);
  store_be(ip + 9, kProtocolUdp);
  store_be(ip + 12, from.ip);
  store_be(ip + 16, to.ip);
  store_be(ip + 10, ip_checksum(ip));

  std::byte* const udp = ip + kIpBytes;
  store_be(udp, from.port);
  store_be(udp + 2, to.port);
  store_be(udp + 4, static_cast<std::uint16_t>(packet.size() - kEthernetBytes - kIpBytes));
}

ByteSpan open_envelope(const DatagramAddress& own, ByteSpan packet) {
  if (packet.size() < kEnvelopeBytes) return {};
  const std::byte* const ip = packet.data() + kEthernetBytes;
  const std::byte* const udp = ip + kIpBytes;
  const bool is_own = load_be<std::uint16_t>(packet.data() + 12) == kTypeIp &&
                      load_be<std::uint8_t>(ip) == kVersionAndLength &&
                      (load_be<std::uint16_t>(ip + 6) & kFragmentBits) == 0 &&
                      load_be<std::uint8_t>(ip + 9) == kProtocolUdp &&
                      load_be<std::uint32_t>(ip + 16) == own.ip &&
                      load_be<std::uint16_t>(udp + 2) == own.port;
  // Use the UDP length, because Ethernet pads short packets.
  const std::size_t bytes = load_be<std::uint16_t>(udp + 4);
  if (!is_own || bytes < kUdpBytes || bytes - kUdpBytes > packet.size() - kEnvelopeBytes) return {};
  return packet.subspan(kEnvelopeBytes, bytes - kUdpBytes);
}

// RFC 826.
bool respond_to_arp(const DatagramAddress& own, ByteSpan packet) {
  if (packet.size() < kEthernetBytes + kArpBytes) return false;
  std::byte* const arp = packet.data() + kEthernetBytes;
  std::byte* const sender = arp + 8;
  std::byte* const target = arp + 18;
  if (std::memcmp(packet.data() + 12, kArpRequest.data(), kArpRequest.size()) != 0 ||
      load_be<std::uint32_t>(target + 6) != own.ip)
    return false;
  store_be<std::uint16_t>(arp + 6, 2);
  std::memcpy(target, sender, 10);
  std::memcpy(sender, own.link.data(), 6);
  store_be(sender + 6, own.ip);
  std::memcpy(packet.data(), target, 6);
  std::memcpy(packet.data() + 6, sender, 6);
  return true;
}

}  // namespace esc::io
