// Describes a machine's CPUs, NUMA nodes and cgroup limits for the CPU planner in placement.h. The server
// reads the topology once at startup, and tests construct it directly.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "esc/base/result.h"
#include "esc/topo/cpu_set.h"
#include "esc/topo/interrupts.h"

namespace esc::topo {

// One logical CPU, which hwloc calls a processing unit (PU). SMT siblings have the same `physical_core`.
struct Cpu {
  std::uint32_t id = 0;             // the kernel's CPU number, as used by taskset
  std::uint32_t physical_core = 0;  // numbered consecutively across the machine
  std::uint32_t package = 0;        // socket
  std::uint32_t numa_node = 0;      // the kernel's NUMA node number
  std::uint32_t l3_group = 0;       // CPUs with the same l3_group share a last-level cache
};

// CPU bandwidth limit of the cgroup: at most `quota_us` of CPU time per `period_us`.
struct CpuQuota {
  std::uint64_t quota_us = 0;
  std::uint64_t period_us = 0;
  [[nodiscard]] double cpus() const {
    return period_us == 0 ? 0.0 : static_cast<double>(quota_us) / static_cast<double>(period_us);
  }
};

struct Topology {
  std::vector<Cpu> cpus;  // the CPUs visible to this process, sorted by id; never empty
  CpuSet online;          // all online CPUs of the machine; used in messages
  std::uint32_t packages = 1;
  std::vector<std::uint32_t> numa_nodes;  // kernel numbers, ascending, never empty
  CpuSet affinity;                        // the process's affinity mask (taskset)
  CpuSet cgroup_cpus;                     // cpuset.cpus.effective; every CPU when there is no cpuset
  CpuSet isolated;                        // CPUs in the isolcpus= kernel parameter
  CpuSet nohz_full;                       // CPUs in the nohz_full= kernel parameter
  CpuSet slow;                            // the efficiency cores of a hybrid processor
  std::optional<CpuQuota> quota;
  std::optional<std::uint64_t> memory_bytes_max;  // the cgroup's memory limit
  std::optional<std::uint32_t> data_numa_node;    // NUMA node of the device that holds data_dir
  std::optional<std::uint32_t> wal_numa_node;     // NUMA node of the device that holds wal_dir
  std::optional<std::uint32_t> nic_numa_node;     // NUMA node of the listener's network interface
  std::vector<Interrupt> io_interrupts;  // the interrupts of the network cards and of the node's disks

  // Returns the CPUs that serve an interrupt in `io_interrupts` for other physical cores, if that interrupt
  // cannot be moved. A queue for a single core does not count, because it completes only that core's
  // requests.
  [[nodiscard]] CpuSet fixed_interrupt_cpus() const;
  // Returns the CPUs that are online, in the affinity mask and in the cgroup's cpuset.
  [[nodiscard]] CpuSet allowed() const;
  // Returns the number of physical cores that have a CPU in `set`.
  [[nodiscard]] std::size_t physical_cores(const CpuSet& set) const;
  // Returns `set` plus the SMT siblings of its CPUs.
  [[nodiscard]] CpuSet with_siblings(const CpuSet& set) const;
  [[nodiscard]] CpuSet cpus_of_node(std::uint32_t numa_node) const;
  // Returns the CPU with this id, or null if there is none.
  [[nodiscard]] const Cpu* find(std::uint32_t cpu) const;
};

struct TopologyQuery {
  std::string data_dir{};       // optional; if it does not exist, its nearest existing parent is used
  std::string wal_dir{};        // optional
  std::string listen_host{};    // optional; the listener's IP address
  std::string root{};           // prefix for /sys and /proc, which tests set to their own directory
  std::string synthetic{};      // for tests, a machine in hwloc's notation, such as "pack:2 core:8 pu:2"
  bool cpus_from_root = false;  // reads the CPUs below `root` too; requires that the process has one thread
};

// Adds the isolated CPUs (isolcpus=) to the process's affinity mask, because the kernel's default mask
// excludes them. A mask that the operator has set (taskset, CPUAffinity=) is left unchanged. Call this
// function before read_topology() and before starting other threads.
void take_isolated_cpus();
// Returns the mask that take_isolated_cpus() requests. That is `online` if `affinity` is the kernel's default
// mask, and `affinity` otherwise.
[[nodiscard]] CpuSet with_isolated(const CpuSet& affinity, const CpuSet& online, const CpuSet& isolated);

// Reads the topology from hwloc, /sys and /proc. Optional values that are unavailable (a device's NUMA node,
// nohz_full, the quota) stay empty. Fails only if no usable CPU can be found.
[[nodiscard]] Result<Topology> read_topology(const TopologyQuery& query);

}  // namespace esc::topo
