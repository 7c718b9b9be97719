// LoopWaker lets the mesh (the message queues between cores) wake a sleeping core. It sends the wake-up
// through the sending core's event loop.
//
// Threading: all loops are added before the cores start, and the object is read-only afterward.
#pragma once

#include <vector>

#include "esc/base/assert.h"
#include "esc/io/loop.h"
#include "esc/ring/waker.h"

namespace esc::io {

class LoopWaker final : public ring::Waker {
 public:
  // Registers a core's loop. Loops must be added in order of core id.
  void add(Loop& loop) { loops_.push_back(&loop); }
  void wake(CoreId from, CoreId target) override {
    ESC_ASSERT(from.value() < loops_.size());
    ESC_ASSERT(target.value() < loops_.size());
    loops_[target.value()]->wake_from(*loops_[from.value()]);
  }
  // Wakes every core from a thread that has no event loop.
  void wake_all() {
    for (Loop* const loop : loops_) loop->wake();
  }

 private:
  std::vector<Loop*> loops_;
};

}  // namespace esc::io
