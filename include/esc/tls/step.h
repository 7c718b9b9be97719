// What a handshake has to compute: 0.1 to 1 ms, too much for a data core. Whoever is given a step calls run()
// on any thread, and then done() on the core that gave it.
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
