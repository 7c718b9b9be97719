// A clock that somebody waits for, and that others can ring early.
#pragma once

#include "esc/async/task.h"
#include "esc/base/units.h"
#include "esc/ops/timer.h"

namespace esc::async {

class Alarm {
 public:
  explicit Alarm(boost::asio::io_context& context) : timer_(context) {}
  Alarm(const Alarm&) = delete;
  Alarm& operator=(const Alarm&) = delete;

  // Until the time is up, or somebody rings; at once when somebody has since the last time. One waits at
  // most.
  [[nodiscard]] Task<void> wait(Nanos at_most);
  // Who waits goes on after the caller, never within it.
  void ring();

 private:
  ops::Timer timer_;
  bool rung_ = false;
};

}  // namespace esc::async
