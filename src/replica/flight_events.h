// Reports the background work and the shortages of a Raft group to the flight recorder.
#pragma once

#include <utility>

#include "esc/flight/core_recorder.h"
#include "esc/replica/raft_group_stats.h"

namespace esc::replica {

struct FlightEvents {
  flight::Condition election{flight::Event::election};
  flight::Condition checkpoint{flight::Event::checkpoint};
  flight::Condition compaction{flight::Event::compaction};
  std::uint64_t busy_rejections = 0;
  std::uint64_t appends_dropped = 0;

  void note_shortages(flight::CoreRecorder& recorder, const RaftGroupStats& stats) {
    if (std::exchange(busy_rejections, stats.busy_rejections) != stats.busy_rejections)
      recorder.note(flight::Event::ring_full);
    if (std::exchange(appends_dropped, stats.appends_dropped) != stats.appends_dropped)
      recorder.note(flight::Event::append_dropped);
  }
  void end_all(flight::CoreRecorder& recorder) {
    for (flight::Condition* const condition : {&election, &checkpoint, &compaction})
      condition->set(recorder, false);
  }
};

}  // namespace esc::replica
