#include "esc/host/hardware_checks.h"

#include <gtest/gtest.h>

#include "topo/machines.h"

namespace esc::host {
namespace {

TEST(HardwareChecks, only_a_wal_disk_that_needs_flushes_gets_advice) {
  topo::MemberDisk disk{.name = "sda", .stack = "md0 (raid0)", .cache = topo::WriteCache::without_fua};
  const Finding finding = evaluate_disk(disk, true);
  EXPECT_EQ(finding.grade, Grade::advice);
  EXPECT_TRUE(finding.says.starts_with("sda in md0 (raid0) has a volatile write cache and no FUA"));
  EXPECT_EQ(evaluate_disk(disk, false).grade, Grade::good);
  for (const auto cache :
       {topo::WriteCache::unknown, topo::WriteCache::write_through, topo::WriteCache::with_fua}) {
    disk.cache = cache;
    EXPECT_EQ(evaluate_disk(disk, true).grade, Grade::good);
  }
}

TEST(HardwareChecks, a_data_core_beside_a_fixed_interrupt_gets_advice) {
  topo::Topology machine = topo::make_machine({.cores_per_socket = 2});
  machine.io_interrupts = {{.allowed = {0, 1}, .effective = {1}, .movable = false}};
  EXPECT_EQ(evaluate_interrupts(machine, topo::plan_placement(machine, {}).value()).grade, Grade::good);
  EXPECT_EQ(evaluate_interrupts(machine, topo::plan_placement(machine, {.cpu_list = {1}}).value()).grade,
            Grade::advice);
}

}  // namespace
}  // namespace esc::host
