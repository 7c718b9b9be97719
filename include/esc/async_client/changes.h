// When topics or groups were last changed through this node. Who has changed them sees it at once: what was
// kept from before does not count any more.
#pragma once

#include <chrono>

namespace esc::async_client {

class Changes {
 public:
  using Clock = std::chrono::steady_clock;

  void note() { last_ = Clock::now(); }
  // Whether an answer that was asked for at this time has all of them.
  [[nodiscard]] bool known(Clock::time_point asked) const { return asked >= last_ + kSpread; }

 private:
  static constexpr std::chrono::milliseconds kSpread{500};  // until every node knows of a change
  Clock::time_point last_{};
};

}  // namespace esc::async_client
