// Ports for datagrams on a real machine, one for each core: by the kernel's UDP or by AF_XDP here, by DPDK in
// esc/dpdk/ports.h. On the wire all are UDP over IPv4, and understand each other.
//
// Threading: opened on any thread, then each is its loop's (LoopOptions::port).
// Errors: a message is a cause, ": " and what to do about it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "esc/base/result.h"
#include "esc/io/datagrams.h"

namespace esc::io {

class Port : public Datagrams {
 public:
  // Hands what has come to the handlers, a bounded number; returns how many. Asked in every turn.
  virtual std::uint32_t receive() = 0;
  // What send() has gathered leaves.
  virtual void flush() = 0;
  // Readable when something has come. -1: nothing wakes a core that sleeps.
  [[nodiscard]] virtual int descriptor() const = 0;
};
using Ports = std::vector<std::unique_ptr<Port>>;

// A network interface of this process's namespace.
struct Card {
  std::string name;
  std::uint32_t index = 0;
  std::string driver{};  // empty: it does not say
  bool is_up = false;
  bool is_ethernet = false;
  LinkAddress link{};
  std::uint32_t ip = 0;  // its first one; 0: none
  std::uint32_t mtu = 0;
  std::uint32_t queues = 1;        // on which it receives
  std::uint32_t receive_ring = 0;  // descriptors of each queue; 0: the driver does not say
  std::optional<std::uint32_t> numa_node{};
};
[[nodiscard]] std::optional<Card> find_card(const std::string& name);
// The one that has this address.
[[nodiscard]] std::optional<Card> card_of(std::uint32_t ip);
// Of a device on the PCI bus, such as "0000:3b:01.0", whoever drives it: name, driver and NUMA node.
[[nodiscard]] std::optional<Card> find_pci_card(const std::string& address);
// The first IPv4 address of a host. May wait for name servers.
[[nodiscard]] std::optional<std::uint32_t> find_ipv4(const std::string& host);
[[nodiscard]] std::string ipv4_text(std::uint32_t ip);

// Port number i is `first_port + i`; where a card has queues, it arrives on queue i.
struct PortsWanted {
  Card card;
  std::uint32_t ip = 0;
  std::uint16_t first_port = 0;  // 0, for UDP: any that are free
  std::uint32_t count = 1;
  bool zero_copy = false;  // of AF_XDP
};
[[nodiscard]] Result<Ports> open_udp_ports(const PortsWanted& wanted);
// A program in the card's driver picks the ports' datagrams, and leaves all else to the kernel. It goes with
// the ports, or with the process.
[[nodiscard]] Result<Ports> open_xdp_ports(const PortsWanted& wanted);
// Whether this process could, without touching a card.
[[nodiscard]] Status may_open_xdp_ports();

}  // namespace esc::io
