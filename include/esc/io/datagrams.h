// Contract of a core's port for datagrams between nodes, which the lanes of its links share. UDP, AF_XDP,
// DPDK and the simulator fulfil it. A datagram may be lost, doubled, damaged or overtaken.
//
// Each datagram begins with a token of eight bytes, by which it finds its handler.
//
// Threading: one core. Handlers are called from the loop, and may send.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <vector>

#include "esc/base/bytes.h"

namespace esc::io {

using LinkAddress = std::array<std::uint8_t, 6>;  // of Ethernet

// Ports that bypass the kernel ask nobody for the way: they go by `link` alone.
struct DatagramAddress {
  LinkAddress link{};
  std::uint32_t ip = 0;  // IPv4, as a number
  std::uint16_t port = 0;
  bool operator==(const DatagramAddress&) const = default;
};

class DatagramHandler {
 public:
  virtual ~DatagramHandler() = default;
  // The bytes are the handler's during the call, also to change them.
  virtual void on_datagram(ByteSpan bytes) = 0;
};

class Datagrams {
 public:
  virtual ~Datagrams() = default;

  [[nodiscard]] virtual DatagramAddress address() const = 0;
  // The bytes of a datagram at most, either way.
  [[nodiscard]] virtual std::uint32_t room() const = 0;
  // Where to write the next one: room() bytes. Empty: there is no memory now, and it counts as lost.
  [[nodiscard]] virtual ByteSpan next() = 0;
  // The first `bytes` of next() leave with the loop's next poll.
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
  std::vector<Listener> listeners_;  // one for each link of the core
};

}  // namespace esc::io
