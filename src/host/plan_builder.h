// Collects the settings of a tuning plan. Each plan_*() function adds those of one subject.
#pragma once

#include "esc/host/tuning_plan.h"
#include "esc/topo/disks.h"

namespace esc::host {

// Computes the wanted value from the current one. It must return a value that it has already accepted
// unchanged.
using ValueRule = std::function<std::string(const std::string& current)>;
[[nodiscard]] ValueRule exactly(std::string value);
// Raises the last number of the value.
[[nodiscard]] ValueRule at_least(std::int64_t limit);

struct Purpose {
  const char* reason;
  const char* effect;
};

struct PlanBuilder {
  const Machine& machine;
  const TuningTarget& target;
  const Journal& journal;
  std::string group{};  // the group of the settings that are added next
  Settings settings{};

  // The returned reference is valid until the next call.
  Setting& add(std::string name, Location location, const ValueRule& rule, Purpose purpose);
  void sysctl(const std::string& name, const ValueRule& rule, Purpose purpose);
  // Adds a setting that `apply` does not change.
  void remark(std::string name, SettingState state, std::string note);

  // These return true if the node may reserve resources or CPUs. Otherwise they add `name` as skipped.
  [[nodiscard]] bool require_dedicated_host(const std::string& name);
  [[nodiscard]] bool require_dedicated_cpus(const std::string& name);

  [[nodiscard]] Location identified(Location location, const std::string& identity_file) const;
  // Returns the CPUs that should do no kernel work: those of the data cores and their idle SMT siblings.
  [[nodiscard]] topo::CpuSet quiet_cpus() const;
  [[nodiscard]] topo::CpuSet kernel_cpus() const {
    return target.plan.housekeeping_cpus - target.plan.data_cpus;
  }
  // Removes the quiet CPUs from a CPU list, and returns `fallback` if no online CPU remains. If some of
  // the remaining CPUs are in `preferred`, it keeps only those.
  [[nodiscard]] ValueRule off_quiet_cpus(const topo::CpuSet& fallback,
                                         const topo::CpuSet& preferred = {}) const;
  // Returns the network interfaces that are up and have a device.
  [[nodiscard]] std::vector<std::string> network_cards() const;
};

// Returns each disk below data_dir and wal_dir once.
[[nodiscard]] std::vector<topo::MemberDisk> disks_of(const Machine& machine, const TuningTarget& target);
// Returns the last value of a parameter of the running kernel, or an empty string.
[[nodiscard]] std::string kernel_parameter(const Machine& machine, const std::string& name);

void plan_cpu(PlanBuilder& plan);
void plan_interrupts(PlanBuilder& plan);
void plan_disk(PlanBuilder& plan);
void plan_network(PlanBuilder& plan);

}  // namespace esc::host
