// A timed wait for a coroutine, which other code on the same thread can end early.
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

  // Waits until the timeout expires or ring() is called. Returns at once if ring() was called since the last
  // wait. Only one coroutine may wait at a time.
  [[nodiscard]] Task<void> wait(Nanos at_most);
  // Wakes the waiting coroutine. It resumes later from the event loop, never inside this call.
  void ring();

 private:
  ops::Timer timer_;
  bool rung_ = false;
};

}  // namespace esc::async
