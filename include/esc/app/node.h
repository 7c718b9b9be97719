// The entry point that runs a node. It opens the data directory, starts a thread for each shard, supervises
// these threads and shuts them down.
//
// Threading: call run_node() on the main thread.
#pragma once

#include "esc/app/config.h"
#include "esc/topo/placement.h"

namespace esc::app {

// Runs until SIGTERM, SIGINT or a failure. Returns the exit code, which is 0 after a clean shutdown and 1
// otherwise. The cause of a failure is in the server log.
[[nodiscard]] int run_node(const Config& config, const topo::Topology& topology, const topo::Plan& plan);

}  // namespace esc::app
