#include "alarm.h"

#include <utility>

namespace esc::mirror {

// Both the timer and ring() may call `done`. The later call has no effect, because the wait has ended.
Task<void> Alarm::wait(std::optional<Nanos> at_most) {
  if (std::exchange(rung_, false)) co_return;
  (void)co_await async::ended<bool>([&](auto done) {
    resume_ = [done] { done(true); };
    if (at_most) environment_.after(*at_most, resume_);
  });
  resume_ = nullptr;
  rung_ = false;
}

void Alarm::ring() {
  rung_ = true;
  if (resume_) environment_.after(0, std::exchange(resume_, nullptr));
}

Task<void> sleep_for(Environment& environment, Nanos time) {
  Alarm alarm(environment);
  const std::optional<Nanos> at_most = time;
  co_await alarm.wait(at_most);
}

}  // namespace esc::mirror
