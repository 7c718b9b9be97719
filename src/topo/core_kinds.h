// Detects the slow cores of a hybrid processor.
#pragma once

#include <string>

#include "esc/topo/cpu_set.h"

namespace esc::topo {

// Returns Intel's efficiency cores or Arm's LITTLE cores. The set is empty if all cores are alike or the
// kernel does not report their kinds. `root` is a prefix for all paths.
[[nodiscard]] CpuSet read_slow_cpus(const std::string& root, const CpuSet& online);

}  // namespace esc::topo
