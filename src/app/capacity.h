// Reports the CPUs and disks that limit a node's performance, for `--print-plan` and `doctor`.
#pragma once

#include <string>
#include <vector>

#include "esc/app/config.h"
#include "esc/topo/disks.h"
#include "esc/topo/unused.h"
#include "requirements.h"

namespace esc::app {

// Returns the number of Raft groups in the data directory. Before the first start, it returns the number that
// a new cluster of equal machines gets.
[[nodiscard]] std::uint32_t expected_raft_groups(const Config& config, std::uint32_t cores);

// Returns the idle parts of the machine.
[[nodiscard]] std::vector<topo::UnusedPart> unused_capacity(const Config& config,
                                                            const topo::Topology& topology,
                                                            const topo::Plan& plan);
[[nodiscard]] Finding evaluate_unused(const topo::UnusedPart& part);

// Returns a finding for each disk below data_dir and wal_dir.
[[nodiscard]] std::vector<Finding> check_disks(const Config& config);
[[nodiscard]] Finding evaluate_disk(const topo::MemberDisk& disk, bool holds_wal);

}  // namespace esc::app
