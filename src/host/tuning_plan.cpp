#include "esc/host/tuning_plan.h"

#include <fmt/format.h>

#include <algorithm>

#include "esc/base/quantity.h"
#include "kernel_values.h"
#include "plan_builder.h"
#include "service_files.h"

namespace esc::host {
namespace {

constexpr std::int64_t kFreeKibibytesMax = 1 << 20;

void plan_memory(PlanBuilder& plan) {
  // This change makes the kernel recompute min_free_kbytes, so it comes first.
  plan.add("transparent huge pages", {.path = "/sys/kernel/mm/transparent_hugepage/enabled"},
           exactly("madvise"),
           {"The node requests huge pages for its frames. Elsewhere they make page faults slow.",
            "They get huge pages only on request."});
  if (!plan.require_dedicated_host("other settings")) return;
  plan.sysctl("vm.compaction_proactiveness", exactly("0"),
              {"Background compaction moves pages, which stalls the threads that use them.",
               "They may wait longer for a huge page."});
  plan.add("KSM", {.path = "/sys/kernel/mm/ksm/run"},
           [](const std::string& current) { return current == "1" ? std::string("0") : current; },
           {"Kernel samepage merging scans memory in the background.",
            "Virtual machines on this host use more memory."});
  const std::vector<std::string> total = words_of(plan.machine.line("/proc/meminfo"));  // "MemTotal: 1024 kB"
  const std::int64_t kibibytes = total.size() > 1 ? parse_integer(total[1]).value_or(0) : 0;
  plan.sysctl("vm.min_free_kbytes", at_least(std::min(kibibytes / 100 / 1024 * 1024, kFreeKibibytesMax)),
              {"A larger reserve lets the kernel reclaim memory before an allocation has to wait.",
               "Up to 1% of the memory stays free."});
}

void plan_clock(PlanBuilder& plan) {
  const std::string files = "/sys/devices/system/clocksource/clocksource0/";
  if (std::ranges::count(words_of(plan.machine.line(files + "available_clocksource")), "tsc") == 0)
    return plan.remark("clock source", SettingState::unavailable, "the kernel does not offer tsc");
  plan.add("clock source", {.path = files + "current_clocksource"}, exactly("tsc"),
           {"A data core reads the clock in every loop iteration, and tsc is the fastest source.",
            "Live migration of a virtual machine needs a stable TSC."});
}

// The profile omits disks, network cards and interrupts, whose names can change at boot.
std::string tuned_profile(const Settings& settings, const std::string& parents) {
  std::string sysctl;
  std::string sysfs;
  for (const Setting& setting : settings) {
    const Location& location = setting.location;
    if (!setting.wanted || !location.is_kernel_file() || !location.identity_file.empty()) continue;
    const std::string value = location.kind == Location::Kind::cpu_mask
                                  ? format_cpu_mask(cpus_in(*setting.wanted))
                                  : *setting.wanted;
    if (location.path.starts_with("/proc/sys/")) sysctl += fmt::format("\n{}={}", setting.name, value);
    if (location.path.starts_with("/sys/")) sysfs += fmt::format("\n{}={}", location.path, value);
  }
  return fmt::format("[main]\nsummary=Settings for escd{}{}\n[sysctl]{}\n[escd_sysfs]\ntype=sysfs{}",
                     parents.empty() ? "" : "\ninclude=", parents, sysctl, sysfs);
}

void plan_tuned(PlanBuilder& plan) {
  const Machine& machine = plan.machine;
  const std::string file =
      fmt::format("/etc/tuned/{}{}/tuned.conf", machine.exists("/usr/lib/tuned/profiles") ? "profiles/" : "",
                  kTunedProfile);
  if (!machine.exists("/run/tuned/tuned.pid") && !machine.exists(file))
    return plan.remark("child profile", SettingState::unavailable, "TuneD is not running");
  const std::string text = machine.text(file).value_or("");
  if (!text.empty() && without_block(text) == text)
    return plan.remark("child profile", SettingState::skipped, file + " already contains another profile");
  const std::vector<std::string> active = words_of(machine.line(kTunedActiveFile));
  const bool in_use = std::ranges::count(active, kTunedProfile) > 0;
  const std::string parents =
      in_use ? last_assignment(text, "include") : fmt::format("{}", fmt::join(active, ","));
  plan.add(file, {.kind = Location::Kind::tuned, .path = file},
           exactly(tuned_profile(plan.settings, parents)),
           {"TuneD overwrites settings whenever it loads its profile.",
            "The profile has no effect until you activate it."});
  if (!in_use)
    plan.remark("active profile", SettingState::advice,
                "after apply, activate the child profile with tuned-adm profile escd");
}

}  // namespace

Settings plan_tuning(const Machine& machine, const TuningTarget& target, const Journal& journal) {
  constexpr std::array kPlanners = {plan_cpu,     plan_interrupts, plan_disk, plan_memory,
                                    plan_network, plan_clock,      plan_tuned};
  static_assert(kPlanners.size() == kSettingGroups.size());
  PlanBuilder plan{machine, target, journal};
  for (std::size_t i = 0; i < kPlanners.size(); ++i) {
    plan.group = kSettingGroups[i];
    if (std::ranges::count(journal.options.without, plan.group) == 0) {
      kPlanners[i](plan);
    } else {
      plan.remark("all settings", SettingState::skipped, "--without leaves this group out");
    }
  }
  return std::move(plan.settings);
}

}  // namespace esc::host
