// Turns the times of a request into spans, and names what the request waited for.
#pragma once

#include <span>

#include "core_activity.h"

namespace esc::flight {

struct Surroundings {
  NodeId node;
  CoreId core;                          // of the connection
  std::span<const CoreActivity> cores;  // indexed by core
  Nanos wall_offset = 0;                // the wall clock minus the monotonic clock
};

[[nodiscard]] RecordedRequest analyze(const Sample& sample, const Surroundings& around);

}  // namespace esc::flight
