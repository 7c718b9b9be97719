// Validates [cluster] at startup. It reports settings that would prevent nodes from connecting to each other
// or from being identified correctly.
#pragma once

#include <string>
#include <vector>

#include "esc/app/config.h"

namespace esc::app {

using Problems = std::vector<std::string>;

// Appends each error to `problems`. Requires config.cluster.configured().
void check_cluster(const Config& config, Problems& problems);

}  // namespace esc::app
