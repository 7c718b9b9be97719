// Measures the effect of each group of applied settings, by switching the group off and on.
#pragma once

#include "esc/base/units.h"
#include "esc/host/journal.h"
#include "esc/host/tuning_plan.h"

namespace esc::host {

// The latencies of one probe. Each inner vector has the samples of one round, and is not empty.
using Rounds = std::vector<std::vector<Nanos>>;

struct Comparison {
  struct Latency {
    Nanos median = 0;
    Nanos p99 = 0;
  };
  std::string group{};
  std::string probe{};
  Latency without;
  Latency with;
  std::string verdict{};  // "better", "worse" or "no measurable difference"
};

// A difference is measurable if the medians of all rounds agree in its direction, and it is at least 5%.
[[nodiscard]] Comparison compare_rounds(const Rounds& without, const Rounds& with);

// Requires the lock of the journal, and a process with one thread. The settings have their previous values
// afterward, even if a signal ends the process. `on_group` is called before each group.
[[nodiscard]] Result<std::vector<Comparison>> verify_tuning(
    const Machine& machine, const TuningTarget& target, const Journal& journal,
    const std::vector<std::string>& without, const std::function<void(std::string_view)>& on_group);

}  // namespace esc::host
