// The interface of a core's datagram port. Nodes can send small messages to each other over UDP, with TCP as
// the fallback. This feature is called the datagram path. All of a core's links to other nodes use the same
// port.
//
// The implementations use kernel UDP, AF_XDP, DPDK or the simulator. A datagram may be lost, duplicated,
// corrupted or reordered.
//
// Each datagram begins with an 8-byte token. The port delivers the datagram to the handler that was
// registered for that token with listen().
//
// Threading: a port belongs to one core. The event loop calls the handlers, which may call send().
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "esc/base/bytes.h"

namespace esc::io {

using LinkAddress = std::array<std::uint8_t, 6>;  // an Ethernet (MAC) address

// The address of a datagram port. Kernel-bypass ports do no routing or ARP lookup and send directly to the
// MAC address in `link`.
struct DatagramAddress {
  LinkAddress link{};
  std::uint32_t ip = 0;  // IPv4 address in host byte order
  std::uint16_t port = 0;
  bool operator==(const DatagramAddress&) const = default;
};

class DatagramHandler {
 public:
  virtual ~DatagramHandler() = default;
  // Handles one datagram. The bytes are valid only during the call, and the handler may modify them.
  virtual void on_datagram(ByteSpan bytes) = 0;
};

class Datagrams {
 public:
  virtual ~Datagrams() = default;

  [[nodiscard]] virtual DatagramAddress address() const = 0;
  // Returns the size in bytes of the largest datagram that the port can send or receive.
  [[nodiscard]] virtual std::uint32_t room() const = 0;
  // Returns a buffer of room() bytes for the next outgoing datagram. The result is empty if no buffer is
  // free, and the caller then treats the datagram as lost.
  [[nodiscard]] virtual ByteSpan next() = 0;
  // Queues the first `bytes` bytes of the buffer from next(). The loop's next poll transmits them.
  virtual void send(const DatagramAddress& to, std::uint32_t bytes) = 0;

  void listen(std::uint64_t token, DatagramHandler& handler) { listeners_.push_back({token, &handler}); }
  void forget(DatagramHandler& handler) {
    std::erase_if(listeners_, [&](const Listener& each) { return each.handler == &handler; });
  }

 protected:
  void deliver(ByteSpan bytes) {
    if (bytes.size() < sizeof(std::uint64_t)) return;
    const auto found = std::ranges::find(listeners_, load_le<std::uint64_t>(bytes.data()), &Listener::token);
    if (found != listeners_.end()) found->handler->on_datagram(bytes);
  }

 private:
  struct Listener {
    std::uint64_t token = 0;
    DatagramHandler* handler = nullptr;
  };
  std::vector<Listener> listeners_;  // one for each peer link on this core
};

}  // namespace esc::io
