// Adds the isolated CPUs (isolcpus=) to the process's affinity mask.
#include <sched.h>

#include "esc/topo/topology.h"
#include "files.h"

namespace esc::topo {

CpuSet with_isolated(const CpuSet& affinity, const CpuSet& online, const CpuSet& isolated) {
  return affinity == online - isolated ? online : affinity;
}

void take_isolated_cpus() {
  const std::string files = "/sys/devices/system/cpu/";
  const CpuSet isolated = read_cpu_list(files + "isolated");
  cpu_set_t mask;
  CPU_ZERO(&mask);
  if (isolated.empty() || ::sched_getaffinity(0, sizeof mask, &mask) != 0) return;
  CpuSet affinity;
  for (std::uint32_t cpu = 0; cpu < kCpusMax; ++cpu) {
    if (CPU_ISSET(cpu, &mask)) affinity.add(cpu);
  }
  CPU_ZERO(&mask);
  for (const std::uint32_t cpu :
       with_isolated(affinity, read_cpu_list(files + "online"), isolated).to_vector())
    CPU_SET(cpu, &mask);
  (void)::sched_setaffinity(0, sizeof mask, &mask);  // a cpuset may restrict it, which the plan shows
}

}  // namespace esc::topo
