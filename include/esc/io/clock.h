// The clock interface. It provides a monotonic clock for deadlines, a wall clock for Kafka timestamps, and
// timers.
//
// Threading: a Clock belongs to one core. now() is cached once per event loop iteration, so it is cheap and
// does not change during an iteration.
#pragma once

#include "esc/base/units.h"

namespace esc::io {

// A one-shot timer. The caller owns it and must disarm it before destroying it.
struct Timer {
  using Fire = void (*)(Timer&);
  Fire fire = nullptr;
  void* context = nullptr;
  // Private to the implementation.
  Nanos deadline = 0;
  std::uint32_t heap_slot = UINT32_MAX;
  [[nodiscard]] bool armed() const { return heap_slot != UINT32_MAX; }
};

class Clock {
 public:
  virtual ~Clock() = default;
  [[nodiscard]] virtual Nanos now() const = 0;
  [[nodiscard]] virtual WallMs wall_ms() const = 0;
  // Returns the time since boot, for deadlines that must expire even if the machine is suspended
  // (CLOCK_BOOTTIME). The value is not cached and must not be compared with now().
  [[nodiscard]] virtual Nanos since_boot() const { return now(); }
  // Returns the uncached monotonic time, for intervals shorter than a loop iteration. In the simulator, it
  // equals now().
  [[nodiscard]] virtual Nanos exact() const { return now(); }
  // Schedules the timer to fire once, from the event loop, at or after `deadline`. If the timer is already
  // armed, its deadline is replaced.
  virtual void arm(Timer& timer, Nanos deadline) = 0;
  virtual void disarm(Timer& timer) = 0;  // no-op when not armed
};

}  // namespace esc::io
