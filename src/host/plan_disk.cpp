// The settings of the group "disk".
#include "kernel_values.h"
#include "plan_builder.h"
#include "service_files.h"

namespace esc::host {
namespace {

void plan_discard(PlanBuilder& plan, const Mount& mount, bool has_timer) {
  const std::string name = "mount option of " + mount.point;
  if (has_timer && mount.type == "ext4") {
    plan.add(name, {.kind = Location::Kind::discard, .path = mount.point, .key = mount.device},
             exactly("nodiscard"),
             {"With discard, the removal of a segment can delay WAL writes.",
              "A thin volume gets free space back only when fstrim runs."});
  } else if (mount.discard) {
    plan.remark(name, SettingState::advice,
                "discard can delay WAL writes; run fstrim weekly, set nodiscard in /etc/fstab, and mount the "
                "file system again");
  }
}

void plan_trimming(PlanBuilder& plan) {
  const std::string timer = "fstrim.timer";
  const bool has_timer =
      !find_unit(plan.machine, timer).empty() && plan.machine.exists("/run/systemd/system");
  if (!has_timer) {
    plan.remark(timer, SettingState::unavailable,
                "systemd is not running, or the timer is missing or masked");
  } else {
    plan.add(timer,
             {.kind = Location::Kind::timer,
              .path = "/etc/systemd/system/timers.target.wants/" + timer,
              .key = timer},
             exactly("enabled"),
             {"A weekly trim replaces the mount option discard.",
              "The timer trims all file systems in /etc/fstab."});
  }
  const auto data = find_mount(plan.machine, plan.target.data_dir);
  const auto wal = find_mount(plan.machine, plan.target.wal_dir);
  if (data) plan_discard(plan, *data, has_timer);
  if (wal && (!data || wal->device != data->device)) plan_discard(plan, *wal, has_timer);
}

}  // namespace

void plan_disk(PlanBuilder& plan) {
  if (plan.target.data_dir.empty())
    return plan.remark("all settings", SettingState::skipped, "data_dir is not set; pass --config or --data");
  const std::vector<topo::MemberDisk> disks = disks_of(plan.machine, plan.target);
  if (disks.empty())
    return plan.remark("all settings", SettingState::unavailable, "the file system reports no block device");
  for (const topo::MemberDisk& disk : disks) {
    const std::string files = "/sys/block/" + disk.name;
    const auto queue = [&](const char* name) {
      return plan.identified({.path = files + "/queue/" + name}, files + "/diskseq");
    };
    // A change of the scheduler can enable throttling, so the scheduler comes first.
    plan.add(disk.name + " scheduler", queue("scheduler"), exactly("none"),
             {"An I/O scheduler queues WAL writes behind reads.",
              "I/O priorities have no effect, and a spinning disk seeks more."});
    plan.add(disk.name + " writeback throttling (us)", queue("wbt_lat_usec"), exactly("0"),
             {"Throttling delays the writes of checkpoints in favor of reads.",
              "Heavy writes can delay their reads."});
  }
  plan_trimming(plan);
}

}  // namespace esc::host
