// The commands of `escd tune`. See docs/reference/tuning.md.
#pragma once

#include "esc/app/config.h"

namespace esc::app {

// Runs the command, prints its report, and returns the exit code.
[[nodiscard]] int run_tune(const CommandLine& command);

}  // namespace esc::app
