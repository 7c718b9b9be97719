// The interface through which ring::Mesh wakes a sleeping core. The mesh cannot call the event loop directly,
// because module io is in a higher layer.
#pragma once

#include "esc/base/ids.h"

namespace esc::ring {

class Waker {
 public:
  virtual ~Waker() = default;
  // Wakes `target` without blocking. Runs on the thread of `from`. Waking a running core is harmless.
  virtual void wake(CoreId from, CoreId target) = 0;
};

}  // namespace esc::ring
