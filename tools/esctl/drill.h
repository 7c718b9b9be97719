// `esctl drill failover` kills the leaders of a development cluster under load, and measures the effect on
// clients.
#pragma once

#include <cstdint>
#include <string>

#include "commands.h"
#include "outcome.h"

namespace esc::esctl {

struct DrillOptions {
  std::string directory;  // the directory of `esctl dev`, or empty for the default
  std::uint32_t rounds = 10;
};

// Returns kExitFailure if an acknowledged record is missing or misplaced.
[[nodiscard]] Result<ExitCode> drill_failover(const Options& options, const DrillOptions& drill);

}  // namespace esc::esctl
