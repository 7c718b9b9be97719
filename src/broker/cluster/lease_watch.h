// Turns the expiry time of this node's catalog lease into the LeaseState of its report. The class does no
// I/O.
#pragma once

#include <optional>
#include <utility>

#include "esc/base/fence.h"
#include "esc/base/units.h"

namespace esc::broker {

class LeaseWatch {
 public:
  // When the controller fails or returns, all nodes lose or gain their leases within about one second.
  static constexpr Nanos kSettledAfter = 2 * kSecond;

  // Both times are io::Clock::since_boot(). Returns true if state() has changed.
  bool look(Nanos now, Nanos lease_until) {
    const bool held = now < lease_until;
    if (std::exchange(held_, held) != held) since_ = now;
    const LeaseState settled = held ? LeaseState::held : LeaseState::lost;
    const LeaseState state = now - since_ < kSettledAfter ? LeaseState::changing : settled;
    return std::exchange(state_, state) != state;
  }
  [[nodiscard]] LeaseState state() const { return state_; }

 private:
  std::optional<bool> held_;
  Nanos since_ = 0;
  LeaseState state_ = LeaseState::changing;
};

}  // namespace esc::broker
