// Derives the wanted settings of the host from a node's CPU placement and tuning profile. Nothing here
// changes the machine.
#pragma once

#include "esc/host/journal.h"
#include "esc/topo/placement.h"

namespace esc::host {

enum class TuningGoal : std::uint8_t {
  shared,  // other programs need the machine too, so no CPUs or memory are reserved
  throughput,
  latency,
};

// The node for which the host is tuned.
struct TuningTarget {
  TuningGoal goal = TuningGoal::shared;
  topo::Topology topology;
  topo::PlacementRequest request;
  topo::Plan plan;  // the result of plan_placement() for the two fields above
  std::string data_dir{};
  std::string wal_dir{};
};

// Returns the settings for `journal.options`, in the order in which they must be written.
[[nodiscard]] Settings plan_tuning(const Machine& machine, const TuningTarget& target,
                                   const Journal& journal);
// Returns the settings that affect latency but that `escd tune` never changes.
[[nodiscard]] Settings report_fixed_settings(const Machine& machine, const TuningTarget& target);

}  // namespace esc::host
