#pragma once

#include "esc/base/units.h"

namespace esc::async {

// How long others wait before they look again.
inline constexpr Nanos kOthersPause = 5 * kMillisecond;

// True while it lives, however it ends.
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
