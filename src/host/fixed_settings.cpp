// Reports the settings that `escd tune` never changes.
#include <zlib.h>

#include <algorithm>
#include <memory>

#include "esc/host/hardware_checks.h"
#include "esc/host/requirements.h"
#include "plan_builder.h"

namespace esc::host {
namespace {

std::string init_on_alloc(const Machine& machine) {
  if (std::string value = kernel_parameter(machine, "init_on_alloc"); !value.empty()) return value;
  for (const std::string& path :
       {"/boot/config-" + machine.line("/proc/sys/kernel/osrelease"), std::string("/proc/config.gz")}) {
    const std::unique_ptr<gzFile_s, int (*)(gzFile)> file(::gzopen((machine.root() + path).c_str(), "re"),
                                                          &::gzclose);
    if (file == nullptr) continue;
    for (char line[256]; ::gzgets(file.get(), line, sizeof line) != nullptr;) {
      if (std::string_view(line).starts_with("CONFIG_INIT_ON_ALLOC_DEFAULT_ON=y")) return "1";
    }
    return "0";
  }
  return "unknown";
}

Setting report_smt(const Machine& machine, const topo::Plan& plan) {
  const bool shared = std::ranges::any_of(plan.cores, &topo::CorePlacement::shares_physical_core);
  return {.group = "cpu",
          .name = "SMT",
          .state = shared ? SettingState::advice : SettingState::info,
          .current = machine.read({.path = "/sys/devices/system/cpu/smt/control"}),
          .note = shared ? "some data cores share a physical core; lower tuning.cores"
                         : "no two data cores are pinned to one physical core"};
}

Setting report_write_cache(const Machine& machine, const topo::MemberDisk& disk) {
  std::string note = evaluate_disk(disk, false).says;
  if (disk.cache == topo::WriteCache::without_fua)
    note +=
        ", so each durable write needs a flush; on a test machine, the median latency without flushes was "
        "0.72 times as long";
  return {.group = "disk",
          .name = disk.name + " write cache",
          .state = SettingState::info,
          .current = machine.read({.path = "/sys/block/" + disk.name + "/queue/write_cache"}),
          .note = note + "; escd never changes this mode, because that can lose acknowledged records"};
}

}  // namespace

Settings report_fixed_settings(const Machine& machine, const TuningTarget& target) {
  Settings settings{report_smt(machine, target.plan)};
  for (const topo::MemberDisk& disk : disks_of(machine, target))
    settings.push_back(report_write_cache(machine, disk));
  settings.push_back({.group = "memory",
                      .name = "init_on_alloc",
                      .state = SettingState::info,
                      .current = init_on_alloc(machine),
                      .note = "zeroing new kernel pages costs CPU time, but it is a security measure, so "
                              "escd never changes it"});
  if (!machine.root().empty()) return settings;
  const Finding clock = evaluate_clock(read_clock_state());
  settings.push_back({.group = "clock",
                      .name = "synchronization",
                      .state = clock.fix.empty() ? SettingState::info : SettingState::advice,
                      .note = clock.fix.empty() ? clock.says : clock.says + "; " + clock.fix});
  return settings;
}

}  // namespace esc::host
