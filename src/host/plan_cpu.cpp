// The settings of the group "cpu".
#include <fmt/format.h>

#include <sstream>

#include "esc/base/quantity.h"
#include "plan_builder.h"
#include "service_files.h"

namespace esc::host {
namespace {

// Adds a setting for each CPU of the node that has the directory `driver`.
void add_per_cpu(PlanBuilder& plan, const std::string& name, const char* driver, const char* file,
                 const ValueRule& rule, Purpose purpose) {
  const std::size_t before = plan.settings.size();
  for (const std::uint32_t cpu :
       (plan.target.plan.data_cpus | plan.target.plan.housekeeping_cpus).to_vector()) {
    const std::string files = fmt::format("/sys/devices/system/cpu/cpu{}/", cpu);
    if (plan.machine.exists(files + driver))
      plan.add(fmt::format("CPU {} {}", cpu, name), {.path = files + file}, rule, purpose);
  }
  if (plan.settings.size() == before)
    plan.remark(name, SettingState::unavailable, fmt::format("this machine has no {} driver", driver));
}

// In pm_qos_resume_latency_us, "0" means no limit and "n/a" is the strictest limit.
ValueRule resume_latency_at_most(std::int64_t limit) {
  return [limit](const std::string& current) {
    return current == "0" || parse_integer(current).value_or(0) > limit ? std::to_string(limit) : current;
  };
}

// The flag managed_irq moves managed interrupts off the isolated CPUs, so the choice ignores their present
// CPUs. It also ignores the present isolation, from which the planner would take the number of cores.
topo::CpuSet cpus_to_isolate(const TuningTarget& target) {
  topo::Topology topology = target.topology;
  topology.io_interrupts.clear();
  topology.isolated = {};
  const topo::Plan placement = topo::plan_placement(topology, target.request).value_or(target.plan);
  return topology.with_siblings(placement.data_cpus) - placement.housekeeping_cpus;
}

// Returns the file of GRUB in which the operator isolates CPUs, or an empty string.
std::string file_with_other_isolation(const Machine& machine) {
  std::vector<std::string> files{"/etc/default/grub"};
  for (const std::string& name : machine.list("/etc/default/grub.d")) {
    if (name.ends_with(".cfg")) files.push_back("/etc/default/grub.d/" + name);
  }
  for (const std::string& file : files) {
    std::istringstream lines(without_block(machine.text(file).value_or("")));
    for (std::string line; std::getline(lines, line);) {
      const std::string code = line.substr(0, line.find('#'));
      if (code.contains("isolcpus=") || code.contains("nohz_full=")) return file;
    }
  }
  return {};
}

void plan_kernel_parameters(PlanBuilder& plan) {
  const std::string name = "kernel parameters";
  const topo::CpuSet cpus = cpus_to_isolate(plan.target);
  if (cpus.contains(0) || cpus.empty())
    return plan.remark(
        name, SettingState::skipped,
        "isolation needs data cores that avoid CPU 0 and the housekeeping CPUs; change tuning.cpu_list");
  const std::string isolcpus = "managed_irq,domain," + cpus.to_string();
  // nohz_full makes each system call and each wake-up slower, so only cores that never sleep gain from it.
  const std::string nohz_full = plan.target.plan.idle == topo::IdleStrategy::spin ? cpus.to_string() : "";
  const std::string parameters =
      "isolcpus=" + isolcpus + (nohz_full.empty() ? "" : " nohz_full=" + nohz_full);
  const std::string isolated = kernel_parameter(plan.machine, "isolcpus");
  const std::string tickless = kernel_parameter(plan.machine, "nohz_full");
  const Location file{.kind = Location::Kind::grub, .path = "/etc/default/grub.d/escd-tune.cfg"};
  if (!plan.machine.exists(file.path) &&
      ((!isolated.empty() && isolated != isolcpus) || (!tickless.empty() && tickless != nohz_full)))
    return plan.remark(name, SettingState::skipped,
                       "the kernel command line already has another isolcpus or nohz_full");
  const std::string other = file_with_other_isolation(plan.machine);
  if (isolated.empty() && other.empty() && !cpus.contains_all(plan.target.plan.data_cpus))
    plan.remark("placement after isolation", SettingState::info,
                fmt::format("the kernel parameters move fixed interrupts off CPU {}, so the data cores would "
                            "then run there instead of on CPU {}",
                            cpus.to_string(), plan.target.plan.data_cpus.to_string()));
  const bool active = isolated == isolcpus && tickless == nohz_full;
  if (!plan.machine.exists("/usr/sbin/update-grub")) {
    if (active) return plan.remark(name, SettingState::info, "the kernel runs with " + parameters);
    if (plan.machine.exists("/usr/sbin/grubby"))
      return plan.remark(
          name, SettingState::unavailable,
          "escd edits the boot loader only through update-grub; run grubby --update-kernel=ALL --args='" +
              parameters + "', and reboot");
    return plan.remark(
        name, SettingState::unavailable,
        "this machine has no update-grub; add " + parameters + " in its boot loader, and reboot");
  }
  if (!other.empty())
    return plan.remark(name, SettingState::skipped, other + " already sets isolcpus or nohz_full");
  Setting& setting =
      plan.add(name, file, exactly("GRUB_CMDLINE_LINUX=\"$GRUB_CMDLINE_LINUX " + parameters + "\""),
               {"Isolation keeps other tasks and managed interrupts off the data cores.",
                "They cannot use the isolated CPUs, even while the node is stopped."});
  if (!plan.journal.options.boot) {
    setting.state = SettingState::skipped;
    setting.note = "only --boot sets kernel parameters";
  } else if (!active) {
    plan.remark("reboot", SettingState::advice, "the kernel parameters take effect at the next boot");
  }
}

}  // namespace

void plan_cpu(PlanBuilder& plan) {
  if (!plan.require_dedicated_host("all settings")) return;
  add_per_cpu(plan, "governor", "cpufreq", "cpufreq/scaling_governor", exactly("performance"),
              {"A CPU at a low frequency serves the first requests of a burst slowly.",
               "The machine uses more power."});
  add_per_cpu(plan, "idle exit latency (us)", "cpuidle", "power/pm_qos_resume_latency_us",
              resume_latency_at_most(plan.target.goal == TuningGoal::latency ? 10 : 100),
              {"A CPU in a deep idle state wakes up slowly.",
               "The machine uses more power, and turbo frequencies may be lower."});
  plan.sysctl("kernel.numa_balancing", exactly("0"),
              {"NUMA balancing unmaps pages to sample their use, which causes page faults.",
               "Their memory no longer follows them to another NUMA node."});
  if (!plan.require_dedicated_cpus("workqueue CPUs and kernel parameters")) return;
  plan.add("workqueue CPUs",
           {.kind = Location::Kind::cpu_mask, .path = "/sys/devices/virtual/workqueue/cpumask"},
           plan.off_quiet_cpus(plan.kernel_cpus()),
           {"Unbound kernel workers preempt data cores.", "Writeback and disk encryption have fewer CPUs."});
  plan_kernel_parameters(plan);
}

}  // namespace esc::host
