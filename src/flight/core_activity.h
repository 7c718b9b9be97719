// The recent events of one data core, as the recorder's thread knows them.
#pragma once

#include <array>
#include <deque>
#include <optional>

#include "esc/flight/core_recorder.h"

namespace esc::flight {

// A time range of which an event took `active`.
struct Extent {
  Nanos begin = 0;
  Nanos end = 0;
  Nanos active = 0;
};

class CoreActivity {
 public:
  // The extents of each event arrive in order and do not overlap.
  void add(Event event, const Extent& extent);
  void set_running(Event event, Nanos since) { running_[static_cast<std::size_t>(event)] = since; }
  // Returns the part of [begin, end] in which the event occurred.
  [[nodiscard]] std::optional<Extent> during(Event event, Nanos begin, Nanos end) const;

 private:
  std::array<std::deque<Extent>, kEvents> extents_;
  std::array<Nanos, kEvents> running_{};
  double usual_run_queue_share_ = 0;
};

}  // namespace esc::flight
