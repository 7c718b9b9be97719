// Plans for large servers, which hwloc builds from synthetic descriptions.
#include <gtest/gtest.h>

#include <string>

#include "esc/topo/placement.h"
#include "esc/topo/unused.h"

namespace esc::topo {
namespace {

constexpr const char* k16Cores = "pack:1 l3:1 core:16 pu:1";
// As on Linux, the second threads of all cores have the upper half of the CPU numbers.
constexpr const char* k32Cores = "pack:2 [numa] l3:1 core:16 pu:2(indexes=2*32:1*2)";
constexpr const char* k128Cores = "pack:2 group:2 [numa] l3:4 core:8 pu:2(indexes=2*128:1*2)";

Topology synthetic(const std::string& description) {
  return read_topology({.root = "/dev/null", .synthetic = description}).value();
}

// Lists the unused parts as kind(CPUs), with a '!' if the operator should act.
std::string unused_summary(const Topology& machine, const PlacementRequest& request,
                           RaftGroupCount groups = {.actual = kCoresMax}) {
  std::string text;
  for (const UnusedPart& part :
       find_unused(machine, request, plan_placement(machine, request).value(), groups)) {
    if (!text.empty()) text += ' ';
    text += part.kind + "(" + part.cpus.to_string() + (part.by_design ? ")" : ")!");
  }
  return text;
}

TEST(LargeMachine, plan_for_16_cores) {
  const Topology machine = synthetic(k16Cores);
  const Plan plan = plan_placement(machine, {}).value();
  EXPECT_EQ(plan.data_cpus.to_string(), "2-15");
  EXPECT_EQ(plan.cores[0].io_worker_cpus.to_string(), "0,1");
  EXPECT_EQ(plan.side_threads, 2u);
  EXPECT_EQ(unused_summary(machine, {}, {.actual = 14}), "");
  EXPECT_EQ(unused_summary(machine, {}, {.actual = 3, .recommended_max = 12}), "raft_groups(5-15)!");
  EXPECT_EQ(unused_summary(machine, {}, {.actual = 12, .recommended_max = 12}), "raft_groups(14,15)");
}

TEST(LargeMachine, plan_for_32_cores_starts_on_the_numa_node_of_the_wal) {
  Topology machine = synthetic(k32Cores);
  machine.wal_numa_node = 1;
  const Plan plan = plan_placement(machine, {}).value();
  EXPECT_EQ(plan.data_cpus.to_string(), "2-15,18-31");
  for (const CorePlacement& core : plan.cores) {
    EXPECT_EQ(core.numa_node, core.core < 14 ? 1u : 0u);
    EXPECT_EQ(core.io_worker_cpus.to_string(), core.core < 14 ? "16,17,48,49" : "0,1,32,33");
  }
  EXPECT_EQ(plan.side_threads, 4u);
  EXPECT_TRUE(plan.warnings.empty());
  EXPECT_EQ(unused_summary(machine, {}), "smt(34-47,50-63)");
}

TEST(LargeMachine, plan_for_128_cores) {
  const Topology machine = synthetic(k128Cores);
  const Plan plan = plan_placement(machine, {}).value();
  EXPECT_EQ(plan.data_cpus.to_string(), "4-31,36-63,68-75");
  for (const CorePlacement& core : plan.cores) {
    EXPECT_TRUE(machine.cpus_of_node(core.numa_node).contains_all(core.io_worker_cpus));
    EXPECT_GE(machine.physical_cores(core.io_worker_cpus), 4u);
  }
  EXPECT_EQ(plan.side_threads, 64u);
  EXPECT_EQ(unused_summary(machine, {}), "cores_max() smt(132-159,164-191,196-203) numa(96-127,224-255)");
}

TEST(LargeMachine, the_suggested_use_of_smt_siblings_keeps_the_data_cores) {
  const Topology machine = synthetic(k32Cores);
  const Plan before = plan_placement(machine, {}).value();
  const std::string list = "0,1,16,17,32-63";
  EXPECT_NE(format_unused(find_unused(machine, {}, before, {.actual = 28})).find(list), std::string::npos);
  const PlacementRequest request{.housekeeping_cpus = CpuSet::parse(list).value()};
  const Plan after = plan_placement(machine, request).value();
  EXPECT_EQ(after.data_cpus, before.data_cpus);
  EXPECT_EQ(after.side_threads, 28u);
  EXPECT_EQ(unused_summary(machine, request), "");
}

TEST(LargeMachine, smaller_machines_and_explicit_settings_get_no_proportional_reserve) {
  const Plan small = plan_placement(synthetic("core:15 pu:2"), {}).value();
  EXPECT_EQ(small.cores.size(), 14u);
  EXPECT_EQ(small.side_threads, 1u);
  const Topology machine = synthetic(k16Cores);
  EXPECT_EQ(plan_placement(machine, {.cores = 15})->data_cpus.to_string(), "1-15");
  EXPECT_EQ(plan_placement(machine, {.housekeeping_cpus = {15}})->data_cpus.to_string(), "0-14");
  EXPECT_EQ(plan_placement(machine, {.cores = 1})->side_threads, 1u);
}

TEST(LargeMachine, pools_grow_without_pinning_and_under_a_quota) {
  Topology machine = synthetic(k32Cores);
  const Plan floating = plan_placement(machine, {.pin = PinMode::off}).value();
  EXPECT_EQ(floating.side_threads, 4u);
  EXPECT_EQ(floating.cores[0].io_worker_cpus, machine.online);
  machine.quota = CpuQuota{.quota_us = 1'600'000, .period_us = 100'000};
  EXPECT_EQ(plan_placement(machine, {})->side_threads, 2u);
}

TEST(LargeMachine, each_limit_is_reported) {
  Topology machine = synthetic(k16Cores);
  EXPECT_EQ(unused_summary(machine, {.cores = 4}), "cores()!");
  EXPECT_EQ(unused_summary(machine, {.cpu_list = {1, 2}, .housekeeping_cpus = {0}}),
            "cores()! unlisted(3-15)!");
  machine.isolated = {14, 15};
  EXPECT_EQ(unused_summary(machine, {}), "cores()!");
  EXPECT_EQ(unused_summary(machine, {.cores = 1}), "cores()! isolated(15)!");
  machine.cgroup_cpus = CpuSet::parse("0-7").value();
  machine.affinity = CpuSet::parse("0-5").value();
  machine.quota = CpuQuota{.quota_us = 200'000, .period_us = 100'000};
  EXPECT_EQ(unused_summary(machine, {}), "cpuset(8-15)! affinity(6,7)! quota()!");
}

}  // namespace
}  // namespace esc::topo
