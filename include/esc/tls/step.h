// A Step is one unit of TLS handshake computation. It takes 0.1 to 1 ms, which is too long for a data core's
// event loop. A StepExecutor calls run() on any thread, and then calls done() on the core that submitted the
// step.
#pragma once

#include <functional>

namespace esc::tls {

class Step {
 public:
  virtual void run() = 0;
  virtual void done() = 0;

 protected:
  ~Step() = default;
};

using StepExecutor = std::function<void(Step&)>;

}  // namespace esc::tls
