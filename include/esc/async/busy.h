#pragma once

#include "esc/base/units.h"

namespace esc::async {

// The interval at which waiting coroutines check the flag of a Busy guard.
inline constexpr Nanos kOthersPause = 5 * kMillisecond;

// A scope guard that sets a flag while a coroutine computes a result that other coroutines also need. They
// wait until the flag is cleared instead of repeating the work. The flag is cleared even if the working
// coroutine is destroyed early.
class Busy {
 public:
  explicit Busy(bool& flag) : flag_(flag) { flag_ = true; }
  Busy(const Busy&) = delete;
  Busy& operator=(const Busy&) = delete;
  ~Busy() { flag_ = false; }

 private:
  bool& flag_;
};

}  // namespace esc::async
