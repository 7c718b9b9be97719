// Reports the CPUs and disks that limit a node's performance, for `escd doctor`.
#pragma once

#include <string>
#include <vector>

#include "esc/host/finding.h"
#include "esc/topo/disks.h"
#include "esc/topo/unused.h"

namespace esc::host {

[[nodiscard]] Finding evaluate_cpus(const Result<topo::Plan>& plan);
[[nodiscard]] Finding evaluate_interrupts(const topo::Topology& topology, const topo::Plan& plan);
[[nodiscard]] Finding evaluate_unused(const topo::UnusedPart& part);

// Returns a finding for each disk below data_dir and wal_dir.
[[nodiscard]] std::vector<Finding> check_disks(const std::string& data_dir, const std::string& wal_dir);
[[nodiscard]] Finding evaluate_disk(const topo::MemberDisk& disk, bool holds_wal);

}  // namespace esc::host
