#pragma once

#include "esc/flight/timeline.h"

namespace esc::flight {

inline constexpr Nanos kStart = 1000 * kSecond;

// Returns a Produce request that waited only for the leader's disk.
inline Timeline on_disk(Nanos latency, Nanos start = kStart) {
  Timeline timeline{
      .api = Api::produce, .first_byte = start, .started = start, .dispatched = start, .validated = start};
  timeline.sent = start + latency;
  timeline.append = {
      .reached = start,
      .appended = start,
      .frame = {.opened = start, .sealed = start, .submitted = start, .durable = timeline.sent},
      .polled = start,
      .committed = timeline.sent,
      .finished = timeline.sent};
  return timeline;
}

}  // namespace esc::flight
