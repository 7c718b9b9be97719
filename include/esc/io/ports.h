// Datagram ports for small messages between nodes, one per core. This header opens ports that use kernel UDP
// or AF_XDP, and esc/dpdk/ports.h opens DPDK ports. All of them send UDP over IPv4, so they interoperate.
//
// Threading: any thread may open the ports. Afterward, each is used by one event loop (LoopOptions::port).
//
// Errors: messages have the form "cause: fix".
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
  // Delivers a bounded number of received datagrams to their handlers and returns that number. The loop calls
  // it in every iteration.
  virtual std::uint32_t receive() = 0;
  // Transmits the datagrams that send() has queued.
  virtual void flush() = 0;
  // Returns a descriptor that becomes readable when a datagram arrives, or -1 if the port can only be polled.
  [[nodiscard]] virtual int descriptor() const = 0;
};
using Ports = std::vector<std::unique_ptr<Port>>;

// A network interface in this process's network namespace.
struct Card {
  std::string name;
  std::uint32_t index = 0;
  std::string driver{};  // empty if unknown
  bool is_up = false;
  bool is_ethernet = false;
  LinkAddress link{};
  std::uint32_t ip = 0;  // first IPv4 address, or 0 if there is none
  std::uint32_t mtu = 0;
  std::uint32_t queues = 1;        // number of receive queues
  std::uint32_t receive_ring = 0;  // descriptors per receive queue, or 0 if unknown
  std::optional<std::uint32_t> numa_node{};
};
[[nodiscard]] std::optional<Card> find_card(const std::string& name);
// Returns the interface that has this IPv4 address.
[[nodiscard]] std::optional<Card> card_of(std::uint32_t ip);
// Returns the name, driver and NUMA node of the device at a PCI address such as "0000:3b:01.0", regardless of
// the driver that it is bound to.
[[nodiscard]] std::optional<Card> find_pci_card(const std::string& address);
// Returns the first IPv4 address of a host. May block on name resolution.
[[nodiscard]] std::optional<std::uint32_t> find_ipv4(const std::string& host);
[[nodiscard]] std::string ipv4_text(std::uint32_t ip);

// Describes the ports to open. Port i uses UDP port `first_port + i` and, with kernel bypass, receive queue i
// of the network interface `card`.
struct PortRequest {
  Card card;
  std::uint32_t ip = 0;
  std::uint16_t first_port = 0;  // with kernel UDP, 0 selects free ports
  std::uint32_t count = 1;
  bool zero_copy = false;  // use the zero-copy mode of AF_XDP
};
[[nodiscard]] Result<Ports> open_udp_ports(const PortRequest& wanted);
// Opens AF_XDP ports and attaches an XDP program to the interface. The program redirects the datagrams that
// are addressed to these ports, and passes all other packets to the kernel's network stack. The program is
// detached when the ports are destroyed or the process exits.
[[nodiscard]] Result<Ports> open_xdp_ports(const PortRequest& wanted);
// Checks whether this process is allowed to open AF_XDP ports, without changing any interface.
[[nodiscard]] Status may_open_xdp_ports();

}  // namespace esc::io
