// The settings of the group "interrupts".
#include <fmt/format.h>

#include "esc/base/quantity.h"
#include "kernel_values.h"
#include "plan_builder.h"
#include "service_files.h"

namespace esc::host {
namespace {

constexpr Purpose kMoveInterrupts{"An interrupt handler preempts the data core on its CPU.",
                                  "Fewer CPUs serve all interrupts, which can limit the packet rate."};

// Distributions differ in the file, so the unit and its drop-ins decide. The last file overrides the others.
std::string irqbalance_environment_file(const Machine& machine, const std::string& unit) {
  std::string text = machine.text(unit).value_or("");
  const std::string drop_ins = "/etc/systemd/system/irqbalance.service.d/";
  for (const std::string& name : machine.list(drop_ins)) {
    if (name.ends_with(".conf")) text += fmt::format("\n{}", machine.text(drop_ins + name).value_or(""));
  }
  const std::string file = last_assignment(text, "EnvironmentFile");
  return file.substr(file.starts_with('-') ? 1 : 0);
}

// The block bans CPUs instead of interrupts, whose numbers change at boot. It sets both variables, because
// old releases read only the mask, and an operator's mask would override the list.
void plan_irqbalance(PlanBuilder& plan) {
  const std::string unit = find_unit(plan.machine, "irqbalance.service");
  if (unit.empty())
    return plan.remark("irqbalance", SettingState::unavailable, "irqbalance is not installed");
  const std::string file = irqbalance_environment_file(plan.machine, unit);
  const topo::Topology& topology = plan.target.topology;
  // irqbalance bans the isolated CPUs by itself only if neither variable is set.
  topo::CpuSet banned = plan.quiet_cpus() | topology.isolated | topology.nohz_full;
  if (!file.starts_with("/etc/"))
    return plan.remark("irqbalance", SettingState::advice,
                       "its unit reads no file in /etc; set IRQBALANCE_BANNED_CPULIST=" + banned.to_string() +
                           " in the unit");
  const std::string others = without_block(plan.machine.text(file).value_or(""));
  banned = banned | parse_cpu_mask(last_assignment(others, "IRQBALANCE_BANNED_CPUS"))
                        .value_or(cpus_in(last_assignment(others, "IRQBALANCE_BANNED_CPULIST")));
  if (banned.contains_all(topology.online))
    return plan.remark("irqbalance", SettingState::advice,
                       file + " bans all housekeeping CPUs; remove that ban");
  plan.add(file, {.kind = Location::Kind::irqbalance, .path = file},
           exactly(fmt::format("IRQBALANCE_BANNED_CPULIST={}\nIRQBALANCE_BANNED_CPUS={}", banned.to_string(),
                               format_cpu_mask(banned))),
           {"irqbalance would move interrupts back to the data cores.", "irqbalance restarts."});
}

void plan_affinities(PlanBuilder& plan) {
  std::size_t private_queues = 0;  // a server has one for each CPU and NVMe disk
  for (const topo::Interrupt& interrupt : topo::read_interrupts(plan.machine.root())) {
    const std::string name = fmt::format("IRQ {} ({})", interrupt.number, interrupt.name);
    const bool on_data_core = interrupt.effective.intersects(plan.target.plan.data_cpus);
    if (!interrupt.movable && plan.target.topology.physical_cores(interrupt.allowed) <= 1) {
      ++private_queues;
      continue;
    }
    if (!interrupt.movable) {
      plan.remark(name, SettingState::unavailable,
                  fmt::format("the kernel fixes it to CPU {}, which runs {} data core",
                              interrupt.effective.to_string(), on_data_core ? "a" : "no"));
      continue;
    }
    const std::string files = fmt::format("/proc/irq/{}/", interrupt.number);
    const auto node =
        static_cast<std::uint32_t>(parse_integer(plan.machine.line(files + "node")).value_or(-1));
    const topo::CpuSet near = plan.kernel_cpus() & plan.target.topology.cpus_of_node(node);
    const Location location =
        plan.identified({.kind = Location::Kind::cpu_list, .path = files + "smp_affinity_list"},
                        fmt::format("/sys/kernel/irq/{}/actions", interrupt.number));
    Setting& setting = plan.add(
        name, location, plan.off_quiet_cpus(near.empty() ? plan.kernel_cpus() : near, near), kMoveInterrupts);
    if (setting.state == SettingState::ok && on_data_core)
      setting.note = "it stays on CPU " + interrupt.effective.to_string() + " until it next fires";
  }
  if (private_queues > 0)
    plan.remark("per-core interrupts", SettingState::info,
                fmt::format("the kernel fixes each of them to the only core that it serves ({} in all)",
                            private_queues));
}

// Receive packet steering (RPS) costs an interrupt between CPUs, so it pays only if a card has too few
// queues.
void plan_packet_steering(PlanBuilder& plan, const std::string& card) {
  const std::string files = "/sys/class/net/" + card;
  std::vector<std::string> queues = plan.machine.list(files + "/queues");
  std::erase_if(queues, [](const std::string& queue) { return !queue.starts_with("rx-"); });
  // The kernel removes isolated CPUs from the mask.
  const topo::CpuSet cpus =
      plan.kernel_cpus() - plan.target.topology.isolated - plan.target.topology.nohz_full;
  const bool spread =
      plan.target.goal == TuningGoal::throughput && queues.size() < plan.target.topology.physical_cores(cpus);
  for (const std::string& queue : queues) {
    plan.add(fmt::format("{} {} RPS CPUs", card, queue),
             plan.identified({.kind = Location::Kind::cpu_mask,
                              .path = fmt::format("{}/queues/{}/rps_cpus", files, queue)},
                             files + "/ifindex"),
             spread ? exactly(cpus.to_string()) : plan.off_quiet_cpus({}),
             {"The housekeeping CPUs should process received packets.", "Their packets use the same CPUs."});
  }
}

}  // namespace

void plan_interrupts(PlanBuilder& plan) {
  if (!plan.require_dedicated_cpus("all settings")) return;
  plan_irqbalance(plan);
  plan.add("CPUs of new interrupts",
           {.kind = Location::Kind::cpu_mask, .path = "/proc/irq/default_smp_affinity"},
           plan.off_quiet_cpus(plan.kernel_cpus()), kMoveInterrupts);
  plan_affinities(plan);
  for (const std::string& card : plan.network_cards()) plan_packet_steering(plan, card);
}

}  // namespace esc::host
