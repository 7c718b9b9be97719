// Computes the resources that a configuration needs, and those that it leaves unused.
#pragma once

#include <vector>

#include "esc/app/config.h"
#include "esc/host/requirements.h"
#include "esc/topo/unused.h"

namespace esc::app {

// Returns the number of Raft groups in the data directory. Before the first start, it returns the number that
// a new cluster of equal machines gets.
[[nodiscard]] std::uint32_t expected_raft_groups(const Config& config, std::uint32_t cores);

// Returns the idle parts of the machine.
[[nodiscard]] std::vector<topo::UnusedPart> unused_capacity(const Config& config,
                                                            const topo::Topology& topology,
                                                            const topo::Plan& plan);

[[nodiscard]] host::Requirements requirements_of(const Config& config, const topo::Plan& plan);

// Returns true if the data cores use epoll instead of io_uring.
[[nodiscard]] bool uses_epoll(const Config& config);

}  // namespace esc::app
