// A timed wait for one coroutine, which other code can end early. Unlike async::Alarm, it uses the clock of
// the Environment.
#pragma once

#include <optional>

#include "esc/mirror/environment.h"

namespace esc::mirror {

class Alarm {
 public:
  explicit Alarm(Environment& environment) : environment_(environment) {}

  // Returns at once if ring() was called since the last wait. Without a time, it waits only for ring().
  [[nodiscard]] Task<void> wait(std::optional<Nanos> at_most);
  // Wakes the coroutine later from the event loop.
  void ring();
  // Forgets a ring() that no wait has consumed.
  void reset() { rung_ = false; }

 private:
  Environment& environment_;
  std::function<void()> resume_;
  bool rung_ = false;
};

[[nodiscard]] Task<void> sleep_for(Environment& environment, Nanos time);

}  // namespace esc::mirror
