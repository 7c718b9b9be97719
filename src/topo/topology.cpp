#include "esc/topo/topology.h"

#include <algorithm>
#include <set>

namespace esc::topo {

CpuSet Topology::allowed() const {
  CpuSet visible;
  for (const Cpu& cpu : cpus) visible.add(cpu.id);
  return visible & affinity & cgroup_cpus;
}

CpuSet Topology::fixed_interrupt_cpus() const {
  CpuSet set;
  for (const Interrupt& interrupt : io_interrupts) {
    if (!interrupt.movable && !with_siblings(interrupt.effective).contains_all(interrupt.allowed & online))
      set = set | interrupt.effective;
  }
  return set & allowed();
}

std::size_t Topology::physical_cores(const CpuSet& set) const {
  std::set<std::uint32_t> physical;
  for (const Cpu& cpu : cpus) {
    if (set.contains(cpu.id)) physical.insert(cpu.physical_core);
  }
  return physical.size();
}

CpuSet Topology::with_siblings(const CpuSet& set) const {
  std::set<std::uint32_t> physical;
  for (const Cpu& cpu : cpus) {
    if (set.contains(cpu.id)) physical.insert(cpu.physical_core);
  }
  CpuSet all;
  for (const Cpu& cpu : cpus) {
    if (physical.contains(cpu.physical_core)) all.add(cpu.id);
  }
  return all;
}

CpuSet Topology::cpus_of_node(std::uint32_t numa_node) const {
  CpuSet set;
  for (const Cpu& cpu : cpus) {
    if (cpu.numa_node == numa_node) set.add(cpu.id);
  }
  return set;
}

const Cpu* Topology::find(std::uint32_t cpu) const {
  const auto at = std::ranges::lower_bound(cpus, cpu, {}, &Cpu::id);
  return at != cpus.end() && at->id == cpu ? &*at : nullptr;
}

}  // namespace esc::topo
