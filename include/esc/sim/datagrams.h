// Datagrams between simulated nodes: lost, doubled, damaged and overtaken, on paths that may die in one
// direction. What blocks streams blocks them, too.
//
// Threading: one thread. Deterministic.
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

// Each is the fate of one datagram in so many; 0: of none.
struct DatagramFates {
  std::uint32_t lost_one_in = 0;
  std::uint32_t doubled_one_in = 0;
  std::uint32_t damaged_one_in = 0;
  std::uint32_t slow_one_in = 0;
  Nanos slow_max = 2 * kMillisecond;
  Nanos latency_min = 4 * kMicrosecond;
  Nanos latency_max = 60 * kMicrosecond;
};

class SimPort;

// Outlives its ports, and the events of the clock.
class DatagramPaths {
 public:
  DatagramPaths(SimClock& clock, const Network& network, Prng prng, const DatagramFates& fates)
      : clock_(clock), network_(network), prng_(prng), fates_(fates) {}

  // Streams go on.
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
  DatagramFates fates_;
  std::set<std::pair<HostNumber, HostNumber>> cut_;
  std::map<Place, SimPort*> ports_;
};

// Of the core whose clock this is.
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
  io::Timer turn_;  // of the core, in which handlers are called
};

}  // namespace esc::sim
