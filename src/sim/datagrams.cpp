#include "esc/sim/datagrams.h"

namespace esc::sim {
namespace {

constexpr std::uint32_t kSimulatedNet = 10u << 24;
constexpr std::size_t kArrivedMax = 256;  // limits the receive queue while the core is paused

}  // namespace

void DatagramPaths::carry(HostNumber from, Place to, ByteView bytes) {
  if (cut_.contains({from, to.first}) || network_.blocked(from, to.first)) return;
  for (int copies = strikes(fates_.doubled_one_in) ? 2 : 1; copies > 0; --copies) {
    if (strikes(fates_.lost_one_in)) continue;
    std::vector<std::byte> copy(bytes.begin(), bytes.end());
    if (strikes(fates_.damaged_one_in)) copy[prng_.below(copy.size())] ^= std::byte{0x10};
    const Nanos latency =
        prng_.between(fates_.latency_min, strikes(fates_.slow_one_in) ? fates_.slow_max : fates_.latency_max);
    clock_.schedule(clock_.now() + latency, [this, to, arriving = std::move(copy)] {
      if (const auto found = ports_.find(to); found != ports_.end()) found->second->arrive(arriving);
    });
  }
}

SimPort::SimPort(DatagramPaths& paths, io::Clock& clock, HostNumber host, std::uint16_t port,
                 std::uint32_t room)
    : paths_(paths), clock_(clock), place_(host, port), next_(room) {
  paths_.ports_[place_] = this;
  turn_.context = this;
  turn_.fire = [](io::Timer& timer) { static_cast<SimPort*>(timer.context)->hand_over(); };
}

SimPort::~SimPort() {
  clock_.disarm(turn_);
  paths_.ports_.erase(place_);
}

io::DatagramAddress SimPort::address() const {
  return {.ip = kSimulatedNet | place_.first, .port = place_.second};
}

void SimPort::send(const io::DatagramAddress& to, std::uint32_t bytes) {
  paths_.carry(place_.first, {to.ip & ~kSimulatedNet, to.port}, ByteView(next_).first(bytes));
}

void SimPort::arrive(std::vector<std::byte> bytes) {
  if (bytes.size() > next_.size() || arrived_.size() == kArrivedMax) return;
  arrived_.push_back(std::move(bytes));
  if (!turn_.armed()) clock_.arm(turn_, 0);
}

void SimPort::hand_over() {
  for (std::vector<std::byte>& bytes : std::exchange(arrived_, {})) deliver(bytes);
}

}  // namespace esc::sim
