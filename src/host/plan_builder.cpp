#include "plan_builder.h"

#include <net/if.h>

#include <algorithm>
#include <cstdlib>

#include "esc/base/quantity.h"
#include "kernel_values.h"

namespace esc::host {

ValueRule exactly(std::string value) {
  return [wanted = std::move(value)](const std::string&) { return wanted; };
}

ValueRule at_least(std::int64_t limit) {
  return [limit](const std::string& current) {
    const std::size_t last = current.contains(' ') ? current.rfind(' ') + 1 : 0;
    return parse_integer(current.substr(last)).value_or(limit) >= limit
               ? current
               : current.substr(0, last) + std::to_string(limit);
  };
}

Setting& PlanBuilder::add(std::string name, Location location, const ValueRule& rule, Purpose purpose) {
  const auto current = machine.read(location);
  if (!current) {
    remark(std::move(name), SettingState::unavailable, "this machine has no such setting");
    return settings.back();
  }
  std::string wanted = rule(*current);
  // A CPU set is derived from its original value, or else it could only shrink from one apply to the next.
  if (location.kind == Location::Kind::cpu_mask || location.kind == Location::Kind::cpu_list) {
    const auto entry = std::ranges::find(journal.entries, location, &JournalEntry::location);
    if (entry != journal.entries.end() &&
        (current != wanted || current == entry->applied || current == entry->replacing))
      wanted = rule(entry->original);
  }
  settings.push_back({.group = group,
                      .name = std::move(name),
                      .state = wanted == *current ? SettingState::ok : SettingState::change,
                      .current = current,
                      .wanted = wanted,
                      .reason = purpose.reason,
                      .effect = purpose.effect,
                      .location = std::move(location)});
  return settings.back();
}

void PlanBuilder::sysctl(const std::string& name, const ValueRule& rule, Purpose purpose) {
  std::string path = "/proc/sys/" + name;
  std::ranges::replace(path, '.', '/');
  add(name, {.path = path}, rule, purpose);
}

void PlanBuilder::remark(std::string name, SettingState state, std::string note) {
  settings.push_back({.group = group, .name = std::move(name), .state = state, .note = std::move(note)});
}

bool PlanBuilder::require_dedicated_host(const std::string& name) {
  if (target.goal != TuningGoal::shared) return true;
  remark(name, SettingState::skipped, "the profile is for shared machines; use throughput or latency");
  return false;
}

bool PlanBuilder::require_dedicated_cpus(const std::string& name) {
  if (!require_dedicated_host(name)) return false;
  if (target.plan.pin != topo::PinMode::off && !kernel_cpus().empty()) return true;
  remark(name, SettingState::skipped,
         "the data cores are not pinned, or leave no CPU free; see escd --print-plan");
  return false;
}

Location PlanBuilder::identified(Location location, const std::string& identity_file) const {
  location.identity_file = identity_file;
  location.identity = machine.line(identity_file);
  return location;
}

topo::CpuSet PlanBuilder::quiet_cpus() const {
  return target.topology.with_siblings(target.plan.data_cpus) - kernel_cpus();
}

ValueRule PlanBuilder::off_quiet_cpus(const topo::CpuSet& fallback, const topo::CpuSet& preferred) const {
  return [this, fallback, preferred](const std::string& current) {
    if (!cpus_in(current).intersects(quiet_cpus())) return current;
    const topo::CpuSet rest =
        (cpus_in(current) & target.topology.online) - quiet_cpus() - target.topology.isolated;
    if (rest.intersects(preferred)) return (rest & preferred).to_string();
    return (rest.empty() ? fallback : rest).to_string();
  };
}

std::vector<std::string> PlanBuilder::network_cards() const {
  std::vector<std::string> names = machine.list("/sys/class/net");
  std::erase_if(names, [this](const std::string& name) {
    const std::string files = "/sys/class/net/" + name;
    return !machine.exists(files + "/device") ||
           (std::strtoul(machine.line(files + "/flags").c_str(), nullptr, 16) & IFF_UP) == 0;
  });
  return names;
}

std::vector<topo::MemberDisk> disks_of(const Machine& machine, const TuningTarget& target) {
  std::vector<topo::MemberDisk> disks = topo::disks_of_directory(machine.root(), target.wal_dir);
  for (const topo::MemberDisk& disk : topo::disks_of_directory(machine.root(), target.data_dir)) {
    if (std::ranges::count(disks, disk.name, &topo::MemberDisk::name) == 0) disks.push_back(disk);
  }
  return disks;
}

std::string kernel_parameter(const Machine& machine, const std::string& name) {
  std::string value;
  for (const std::string& word : words_of(machine.line("/proc/cmdline"))) {
    if (word == "--") break;
    if (word.starts_with(name + "=")) value = word.substr(name.size() + 1);
  }
  return value;
}

}  // namespace esc::host
