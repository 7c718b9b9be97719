// Tracks when a user last changed a topic or consumer group through this node. Caches discard entries that
// may predate that change, so that the user sees the change immediately.
#pragma once

#include <chrono>

namespace esc::async_client {

class Changes {
 public:
  using Clock = std::chrono::steady_clock;

  void note() { last_ = Clock::now(); }
  // Returns true if data that was requested at time `asked` reflects all changes.
  [[nodiscard]] bool known(Clock::time_point asked) const { return asked >= last_ + kSpread; }

 private:
  // the time allowed for a change to reach all nodes
  static constexpr std::chrono::milliseconds kSpread{500};
  Clock::time_point last_{};
};

}  // namespace esc::async_client
