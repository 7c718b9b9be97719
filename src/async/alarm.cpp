#include "esc/async/alarm.h"

#include <utility>

namespace esc::async {

Task<void> Alarm::wait(Nanos at_most) {
  if (!std::exchange(rung_, false)) {
    (void)co_await ended<bool>([&](auto done) { timer_.wait(at_most, done); });
    rung_ = false;
  }
}

void Alarm::ring() {
  rung_ = true;
  timer_.cancel();
}

}  // namespace esc::async
