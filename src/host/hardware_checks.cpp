#include "esc/host/hardware_checks.h"

#include <fmt/format.h>

#include <algorithm>

namespace esc::host {

Finding evaluate_cpus(const Result<topo::Plan>& plan) {
  if (!plan) {
    const std::string& why = plan.error().message;
    return {.grade = Grade::failure, .subject = "CPUs", .event = "", .says = why};
  }
  Finding finding{.subject = "CPUs",
                  .event = "",
                  .says = fmt::format("{} data core{} on CPU {}, other threads on CPU {}", plan->cores.size(),
                                      plan->cores.size() == 1 ? "" : "s", plan->data_cpus.to_string(),
                                      plan->housekeeping_cpus.to_string())};
  if (plan->warnings.empty()) return finding;
  finding.grade = Grade::advice;
  finding.says = fmt::format("{}", fmt::join(plan->warnings, " "));
  finding.fix = "escd --print-plan shows the whole plan";
  return finding;
}

Finding evaluate_interrupts(const topo::Topology& topology, const topo::Plan& plan) {
  const topo::CpuSet fixed = topology.fixed_interrupt_cpus();
  Finding finding{
      .subject = "interrupts", .event = "", .says = "no shared disk or network interrupt is fixed to a CPU"};
  if (fixed.empty()) return finding;
  finding.says =
      fmt::format("CPU {} serves disk or network interrupts that cannot be moved", fixed.to_string());
  const topo::CpuSet shared = fixed & plan.data_cpus;
  if (shared.empty()) {
    finding.says += ", and the data cores avoid it";
    return finding;
  }
  finding.grade = Grade::advice;
  finding.says += fmt::format(", and they delay the data cores on CPU {}", shared.to_string());
  finding.fix = plan.pin == topo::PinMode::off ? "pin the data cores with tuning.pin, and leave a CPU free"
                                               : "lower tuning.cores, choose other CPUs in tuning.cpu_list, "
                                                 "or isolate the data cores with escd tune apply --boot";
  return finding;
}

Finding evaluate_unused(const topo::UnusedPart& part) {
  if (part.by_design) return {.subject = "unused CPUs", .event = "", .says = part.cause + "; " + part.fix};
  return {.grade = Grade::advice, .subject = "unused CPUs", .event = "", .says = part.cause, .fix = part.fix};
}

Finding evaluate_disk(const topo::MemberDisk& disk, bool holds_wal) {
  Finding finding{.subject = holds_wal ? "WAL disk" : "data disk", .event = "", .says = disk.name};
  if (!disk.stack.empty()) finding.says += " in " + disk.stack;
  switch (disk.cache) {
    case topo::WriteCache::unknown: finding.says += " does not report its write cache"; break;
    case topo::WriteCache::write_through: finding.says += " reports no volatile write cache"; break;
    case topo::WriteCache::with_fua:
      finding.says += " has a volatile write cache and supports FUA (Force Unit Access)";
      break;
    case topo::WriteCache::without_fua:
      finding.says += " has a volatile write cache and no FUA (Force Unit Access)";
      break;
  }
  if (!holds_wal || disk.cache != topo::WriteCache::without_fua) return finding;
  finding.grade = Grade::advice;
  finding.says +=
      ", so each WAL write waits for a separate cache flush; records are safe, but latency is higher";
  finding.fix =
      "put wal_dir on a disk with power-loss protection or FUA; do not change queue/write_cache in sysfs, "
      "which stops the flushes but leaves the cache volatile";
  return finding;
}

std::vector<Finding> check_disks(const std::string& data_dir, const std::string& wal_dir) {
  const auto wal = topo::disks_of_directory("", wal_dir.empty() ? data_dir : wal_dir);
  std::vector<Finding> findings;
  findings.reserve(wal.size());
  for (const topo::MemberDisk& disk : wal) findings.push_back(evaluate_disk(disk, true));
  for (const topo::MemberDisk& disk : topo::disks_of_directory("", data_dir)) {
    if (std::ranges::find(wal, disk.name, &topo::MemberDisk::name) == wal.end())
      findings.push_back(evaluate_disk(disk, false));
  }
  return findings;
}

}  // namespace esc::host
