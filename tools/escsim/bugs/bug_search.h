// Searches for a seed that detects each injected bug.
#pragma once

#include <string>

#include "seed_runner.h"

namespace esc::escsim {

// Checks that each injected bug is detected within its number of seeds, by a seed that passes without the
// bug. Prints one line per bug, and returns 0 if all bugs were detected.
//
// `earlier_output` is empty, or names a file with such lines. The seed that it lists for a bug runs first. If
// that seed no longer detects the bug, the search starts from seed 1.
[[nodiscard]] int check_injected_bugs(const FarmOptions& options, const std::string& earlier_output);

}  // namespace esc::escsim
