#include "esc/topo/unused.h"

#include <fmt/format.h>

#include <algorithm>

namespace esc::topo {
namespace {

using UnusedParts = std::vector<UnusedPart>;

std::string cpus_named(const CpuSet& set) {
  return (set.count() == 1 ? "CPU " : "CPUs ") + set.to_string();
}

// Adds the part unless it has no CPUs. The names of the CPUs complete its cause.
void add_unused_cpus(UnusedParts& parts, UnusedPart part) {
  if (part.cpus.empty()) return;
  part.cause += " " + cpus_named(part.cpus);
  parts.push_back(std::move(part));
}

void find_process_limits(const Topology& topology, UnusedParts& parts) {
  add_unused_cpus(parts, {.kind = "cpuset",
                          .cpus = topology.online - topology.cgroup_cpus,
                          .cause = "the cgroup's cpuset excludes",
                          .fix = "widen the cpuset (AllowedCPUs in the unit, --cpuset-cpus of a container)"});
  add_unused_cpus(parts, {.kind = "affinity",
                          .cpus = (topology.online & topology.cgroup_cpus) - topology.affinity,
                          .cause = "the affinity mask excludes",
                          .fix = "widen the mask (CPUAffinity in the unit, taskset in a shell)"});
  const std::size_t allowed = topology.allowed().count();
  if (!topology.quota || topology.quota->cpus() >= static_cast<double>(allowed)) return;
  parts.push_back({.kind = "quota",
                   .cause = fmt::format("the cgroup's quota allows the time of {:.2f} of {} CPUs",
                                        topology.quota->cpus(), allowed),
                   .fix = "raise the quota (CPUQuota in the unit, --cpus of a container)"});
}

// Reports the setting or limit that keeps the number of data cores below what the machine could run.
void find_core_limit(const Topology& topology, const PlacementRequest& request, const Plan& plan,
                     UnusedParts& parts) {
  const std::size_t cores = plan.cores.size();
  const std::size_t physical = topology.physical_cores(topology.allowed());
  if (cores == kCoresMax && physical - physical / kCoresPerHousekeepingCore > cores) {
    parts.push_back(
        {.kind = "cores_max",
         .cause = fmt::format(
             "a node runs at most {} data cores, so {} of {} physical cores run only housekeeping threads",
             cores, physical - cores, physical),
         .fix = "use smaller machines, or narrow tuning.housekeeping_cpu_list and run other programs on the "
                "free CPUs",
         .by_design = true});
    return;
  }
  const bool automatic = request.cores == 0 && request.cpu_list.empty();
  Topology unrestricted = topology;
  if (automatic) unrestricted.isolated = {};
  const auto possible = plan_placement(unrestricted, {.housekeeping_cpus = request.housekeeping_cpus});
  if (!possible || possible->cores.size() <= cores) return;
  std::string_view limit = "tuning.cores";
  std::string fix =
      request.cpu_list.empty() ? "set tuning.cores = 0" : "set tuning.cores = 0 and remove tuning.cpu_list";
  if (automatic) {
    limit = "the kernel parameter isolcpus";
    fix = "isolate more CPUs, or set tuning.cores";
  } else if (request.cores == 0) {
    limit = "tuning.cpu_list";
    fix = "extend or remove tuning.cpu_list";
  }
  parts.push_back({.kind = "cores",
                   .cause = fmt::format("{} limits the node to {} of {} possible data cores", limit, cores,
                                        possible->cores.size()),
                   .fix = std::move(fix)});
}

void find_cpus_without_threads(const Topology& topology, const Plan& plan, UnusedParts& parts) {
  const CpuSet idle = topology.allowed() - plan.data_cpus - plan.housekeeping_cpus;
  const CpuSet siblings = idle & topology.with_siblings(plan.data_cpus);
  add_unused_cpus(
      parts,
      {.kind = "smt",
       .cpus = siblings,
       .cause = "to keep latency steady, no thread runs on the SMT siblings of the data cores:",
       .fix = fmt::format("if the housekeeping CPUs are saturated, set tuning.housekeeping_cpu_list = \"{}\"",
                          (plan.housekeeping_cpus | siblings).to_string()),
       .by_design = true});
  add_unused_cpus(
      parts,
      {.kind = "isolated",
       .cpus = (idle - siblings) & topology.isolated,
       .cause = "no data core is pinned to the isolated",
       .fix = "pin data cores there (tuning.pin, tuning.cores), or shorten the kernel parameter isolcpus"});
  add_unused_cpus(parts, {.kind = "unlisted",
                          .cpus = idle - siblings - topology.isolated,
                          .cause = "neither the data cores nor tuning.housekeeping_cpu_list include",
                          .fix = "extend or remove tuning.housekeeping_cpu_list"});
}

void find_unused_numa_nodes(const Topology& topology, const Plan& plan, UnusedParts& parts) {
  CpuSet nodes;  // for its list format
  CpuSet cpus;
  for (const std::uint32_t node : topology.numa_nodes) {
    const CpuSet local = topology.allowed() & topology.cpus_of_node(node);
    if (local.empty() || local.intersects(plan.data_cpus)) continue;
    nodes.add(node);
    cpus = cpus | local;
  }
  add_unused_cpus(parts,
                  {.kind = "numa",
                   .cpus = cpus,
                   .cause = fmt::format("the data cores stay close together, so none runs on NUMA node{} {}:",
                                        nodes.count() == 1 ? "" : "s", nodes.to_string()),
                   .fix = "if memory bandwidth is the limit, name CPUs of every NUMA node in tuning.cpu_list",
                   .by_design = true});
}

// If there are enough data cores, Raft group g runs on core g.
void find_cores_without_raft_group(const Plan& plan, RaftGroupCount groups, UnusedParts& parts) {
  const std::size_t cores = plan.cores.size();
  if (groups.actual >= cores) return;
  CpuSet cpus;
  for (const CorePlacement& core : plan.cores) {
    if (core.pinned && core.core >= groups.actual) cpus.add(core.cpu);
  }
  const bool enough = groups.actual >= groups.recommended_max;
  parts.push_back(
      {.kind = "raft_groups",
       .cpus = cpus,
       .cause = fmt::format(
           "the node has {} Raft group{}, which leaves {} of {} data cores{} with client connections only",
           groups.actual, groups.actual == 1 ? "" : "s", cores - groups.actual, cores,
           cpus.empty() ? "" : " (" + cpus_named(cpus) + ")"),
       .fix = enough ? "if the other data cores are saturated, add Raft groups with esctl cluster "
                       "raft-groups; each one adds a WAL and its flushes"
                     : fmt::format("set raft_groups = {0} before the first start, or run esctl cluster "
                                   "raft-groups {0} afterward",
                                   std::min<std::size_t>(cores, groups.recommended_max)),
       .by_design = enough});
}

}  // namespace

std::vector<UnusedPart> find_unused(const Topology& topology, const PlacementRequest& request,
                                    const Plan& plan, RaftGroupCount raft_groups) {
  UnusedParts parts;
  find_process_limits(topology, parts);
  find_core_limit(topology, request, plan, parts);
  find_cores_without_raft_group(plan, raft_groups, parts);
  find_cpus_without_threads(topology, plan, parts);
  find_unused_numa_nodes(topology, plan, parts);
  return parts;
}

}  // namespace esc::topo
