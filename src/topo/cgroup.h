// Reads the CPU and memory limits of this process's cgroup. It supports cgroup v1, v2 and the hybrid layout.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "esc/topo/topology.h"

namespace esc::topo {

struct CgroupLimits {
  std::optional<CpuSet> cpus;                 // unset if no cpuset controller applies
  std::optional<CpuQuota> quota;              // unset if unlimited
  std::optional<std::uint64_t> memory_bytes;  // unset if unlimited
};

// Returns the limits. A limit that cannot be read is treated as absent. `root` is a prefix for all paths.
//
// Sources: cgroups(7), Documentation/admin-guide/cgroup-v2.rst (cpu.max, cpuset.cpus.effective),
// Documentation/scheduler/sched-bwc.rst (cpu.cfs_quota_us).
[[nodiscard]] CgroupLimits read_cgroup_limits(const std::string& root);

}  // namespace esc::topo
