// Simulates datagram delivery between nodes, with loss, duplication, corruption, reordering and one-way
// outages. Network::block() also blocks datagrams.
//
// The classes are single-threaded and deterministic.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <utility>
#include <vector>

#include "esc/base/prng.h"
#include "esc/io/clock.h"
#include "esc/io/datagrams.h"
#include "esc/sim/network.h"

namespace esc::sim {

// Fault rates and latencies. A `*_one_in` value of N affects one datagram in N, and 0 disables the fault.
struct DatagramFaults {
  std::uint32_t lost_one_in = 0;
  std::uint32_t doubled_one_in = 0;
  std::uint32_t damaged_one_in = 0;
  std::uint32_t slow_one_in = 0;
  Nanos slow_max = 2 * kMillisecond;
  Nanos latency_min = 4 * kMicrosecond;
  Nanos latency_max = 60 * kMicrosecond;
};

class SimPort;

// Carries datagrams between SimPorts. It must outlive the ports and the events that it schedules on the
// clock.
class DatagramPaths {
 public:
  DatagramPaths(SimClock& clock, const Network& network, Prng prng, const DatagramFaults& fates)
      : clock_(clock), network_(network), prng_(prng), fates_(fates) {}

  // Drops all datagrams in one direction until heal(). TCP streams are not affected.
  void cut(HostNumber from, HostNumber to) { cut_.insert({from, to}); }
  void heal(HostNumber from, HostNumber to) { cut_.erase({from, to}); }
  void heal_all() { cut_.clear(); }

 private:
  friend class SimPort;
  using Place = std::pair<HostNumber, std::uint16_t>;
  void carry(HostNumber from, Place to, ByteView bytes);
  [[nodiscard]] bool strikes(std::uint32_t one_in) { return one_in > 0 && prng_.chance(1, one_in); }

  SimClock& clock_;
  const Network& network_;
  Prng prng_;
  DatagramFaults fates_;
  std::set<std::pair<HostNumber, HostNumber>> cut_;
  std::map<Place, SimPort*> ports_;
};

// A simulated datagram port. Its handlers run on the core that owns `clock`.
class SimPort final : public io::Datagrams {
 public:
  SimPort(DatagramPaths& paths, io::Clock& clock, HostNumber host, std::uint16_t port, std::uint32_t room);
  ~SimPort() override;
  SimPort(const SimPort&) = delete;
  SimPort& operator=(const SimPort&) = delete;

  [[nodiscard]] io::DatagramAddress address() const override;
  [[nodiscard]] std::uint32_t room() const override { return static_cast<std::uint32_t>(next_.size()); }
  [[nodiscard]] ByteSpan next() override { return next_; }
  void send(const io::DatagramAddress& to, std::uint32_t bytes) override;

 private:
  friend class DatagramPaths;
  void arrive(std::vector<std::byte> bytes);
  void hand_over();

  DatagramPaths& paths_;
  io::Clock& clock_;
  DatagramPaths::Place place_;
  std::vector<std::byte> next_;
  std::deque<std::vector<std::byte>> arrived_;
  io::Timer turn_;  // calls the handlers from the core's event loop
};

}  // namespace esc::sim
