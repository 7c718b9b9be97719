// A timer on an Asio event loop, for code that does not include Asio.
//
// Threading: the thread that runs the event loop.
#pragma once

#include <functional>
#include <memory>

#include "esc/base/units.h"

namespace boost::asio {
class io_context;
}

namespace esc::ops {

class Timer {
 public:
  // The argument is false if the wait was canceled. The callback runs even if the timer has been destroyed.
  using Done = std::function<void(bool expired)>;

  explicit Timer(boost::asio::io_context& context);
  ~Timer();
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  // Calls `done` after `time`. Cancels any previous wait.
  void wait(Nanos time, Done done);
  void cancel();

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace esc::ops
