#include "esc/topo/topology.h"

#include <gtest/gtest.h>
#include <sched.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "../../src/topo/cgroup.h"
#include "../../src/topo/core_kinds.h"
#include "../../src/topo/device.h"
#include "esc/topo/disks.h"
#include "esc/topo/placement.h"

namespace esc::topo {
namespace {

namespace fs = std::filesystem;

// A pretended / with /sys and /proc files of our own.
class FakeRoot : public ::testing::Test {
 protected:
  void SetUp() override {
    std::string pattern = (fs::temp_directory_path() / "esc-topo-XXXXXX").string();
    ASSERT_NE(mkdtemp(pattern.data()), nullptr);
    root_ = pattern;
  }
  void TearDown() override { fs::remove_all(root_); }
  void write(const std::string& path, const std::string& text) {
    const fs::path file = root_ + path;
    fs::create_directories(file.parent_path());
    std::ofstream(file) << text;
  }
  std::string root_;
};

TEST_F(FakeRoot, cgroup_v2_takes_the_nearest_cpuset_and_the_smallest_quota) {
  write("/proc/self/cgroup", "0::/system.slice/escd.service\n");
  write("/proc/self/mountinfo",
        "30 23 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n");
  write("/sys/fs/cgroup/cpuset.cpus.effective", "0-15\n");
  write("/sys/fs/cgroup/system.slice/cpuset.cpus.effective", "0-3\n");
  write("/sys/fs/cgroup/system.slice/cpu.max", "200000 100000\n");
  write("/sys/fs/cgroup/system.slice/escd.service/cpu.max", "max 100000\n");
  const CgroupLimits limits = read_cgroup_limits(root_);
  ASSERT_TRUE(limits.cpus.has_value());
  EXPECT_EQ(limits.cpus->to_string(), "0-3");
  ASSERT_TRUE(limits.quota.has_value());
  EXPECT_DOUBLE_EQ(limits.quota->cpus(), 2.0);
}

TEST_F(FakeRoot, managed_interrupts_are_recognized_by_file_mode_or_name) {
  int number = 0;
  for (const std::string name :
       {"mpt3sas0-msix1", "nvme0q10", "virtio1-req.0", "nvme0q0,nvme0q1", "eth0", ""}) {
    write("/sys/kernel/irq/" + std::to_string(++number) + "/actions", name + "\n");
    write("/proc/irq/" + std::to_string(number) + "/smp_affinity_list", "0-3\n");
  }
  fs::permissions(root_ + "/proc/irq/1/smp_affinity_list", fs::perms::owner_read);
  write("/proc/irq/2/effective_affinity_list", "3\n");
  const std::vector<Interrupt> all = read_interrupts(root_);
  ASSERT_EQ(all.size(), 5u);
  for (const Interrupt& each : all) EXPECT_EQ(each.movable, each.number > 3) << each.name;

  // A multipath NVMe disk reaches its controller only through a link.
  struct stat info{};
  ASSERT_EQ(::stat(root_.c_str(), &info), 0);
  write("/sys/devices/pci/msi_irqs/2", "msix\n");
  for (const char* directory : {"/sys/devices/pci/nvme/nvme0", "/sys/block/nvme0n1/device", "/sys/dev/block"})
    fs::create_directories(root_ + directory);
  fs::create_symlink(root_ + "/sys/devices/pci/nvme/nvme0", root_ + "/sys/block/nvme0n1/device/nvme0");
  fs::create_symlink(root_ + "/sys/block/nvme0n1", root_ + "/sys/dev/block/" +
                                                       std::to_string(major(info.st_dev)) + ":" +
                                                       std::to_string(minor(info.st_dev)));
  const std::vector<Interrupt> of_disk = read_io_interrupts(root_, {root_});
  ASSERT_EQ(of_disk.size(), 1u);
  EXPECT_EQ(of_disk[0].effective.to_string(), "3");
}

TEST_F(FakeRoot, member_disks_are_found_below_device_mapper_md_and_partitions) {
  EXPECT_TRUE(disks_of_directory(root_, root_).empty());
  const auto link = [this](const std::string& from, const std::string& device) {
    const fs::path path = root_ + "/sys/" + from;
    fs::create_directories(path.parent_path());
    fs::create_directory_symlink(root_ + "/sys/block/" + device, path);
  };
  struct stat info{};
  ASSERT_EQ(::stat(root_.c_str(), &info), 0);
  link("dev/block/" + std::to_string(major(info.st_dev)) + ":" + std::to_string(minor(info.st_dev)), "dm-0");
  write("/sys/block/dm-0/dm/name", "vg-data\n");
  write("/sys/block/md0/md/level", "raid0\n");
  for (const std::string part : {"md0/md0p1", "sda/sda1", "sda/sda2"})
    write("/sys/block/" + part + "/partition", "1\n");
  for (const std::string disk : {"md0", "sda", "sdb", "sdc"}) {
    write("/sys/block/" + disk + "/queue/write_cache", disk == "sdc" ? "write through\n" : "write back\n");
    write("/sys/block/" + disk + "/queue/fua", disk == "md0" || disk == "sdb" ? "1\n" : "0\n");
  }
  write("/sys/block/sdd/numa_node", "1\n");
  link("block/dm-0/slaves/md0p1", "md0/md0p1");
  for (const std::string member : {"sda/sda1", "sda/sda2", "sdb", "sdc", "sdd"})
    link("block/md0/slaves/" + fs::path(member).filename().string(), member);
  const std::vector<MemberDisk> disks = disks_of_directory(root_, root_ + "/not/created");
  ASSERT_EQ(disks.size(), 4u);
  EXPECT_EQ(disks[0].name, "sda");
  EXPECT_EQ(disks[0].stack, "md0 (raid0) in dm-0 (vg-data)");
  EXPECT_EQ(disks[0].cache, WriteCache::without_fua);
  EXPECT_EQ(disks[1].cache, WriteCache::with_fua);
  EXPECT_EQ(disks[2].cache, WriteCache::write_through);
  EXPECT_EQ(disks[3].cache, WriteCache::unknown);
  EXPECT_EQ(numa_node_of_directory(root_, root_), 1u);
}

TEST_F(FakeRoot, the_smallest_memory_limit_of_all_groups_counts) {
  write("/proc/self/cgroup", "0::/a/b\n");
  write("/proc/self/mountinfo", "30 23 0:26 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n");
  EXPECT_FALSE(read_cgroup_limits(root_).memory_bytes.has_value());
  write("/sys/fs/cgroup/a/memory.max", "268435456\n");
  write("/sys/fs/cgroup/a/b/memory.max", "max\n");
  EXPECT_EQ(read_cgroup_limits(root_).memory_bytes, 268435456u);
}

TEST_F(FakeRoot, slow_cores_are_those_of_intel_and_arm) {
  const CpuSet online{0, 1, 2, 3};
  EXPECT_TRUE(read_slow_cpus(root_, online).empty());
  for (const auto& [cpu, capacity] : {std::pair(0, "1024"), {1, "980"}, {2, "400"}, {3, "400"}})
    write("/sys/devices/system/cpu/cpu" + std::to_string(cpu) + "/cpu_capacity", capacity);
  EXPECT_EQ(read_slow_cpus(root_, online), (CpuSet{2, 3}));
  write("/sys/devices/cpu_atom/cpus", "3\n");
  EXPECT_EQ(read_slow_cpus(root_, online), CpuSet{3});
}

TEST(Isolation, the_mask_that_every_process_gets_is_widened_and_a_chosen_one_is_not) {
  const CpuSet online{0, 1, 2, 3};
  const CpuSet isolated{2, 3};
  EXPECT_EQ(with_isolated(CpuSet{0, 1}, online, isolated), online);
  EXPECT_EQ(with_isolated(CpuSet{1}, online, isolated), CpuSet{1});
  EXPECT_EQ(with_isolated(CpuSet{2}, online, isolated), CpuSet{2});
  EXPECT_EQ(with_isolated(online, online, CpuSet{}), online);
}

TEST_F(FakeRoot, cgroup_v1_reads_cfs_quota_and_effective_cpus) {
  write("/proc/self/cgroup", "4:cpu,cpuacct:/docker/abc\n3:cpuset:/docker/abc\n");
  // A container without cgroup namespace: only its own part of the hierarchy is mounted.
  write("/proc/self/mountinfo",
        "31 30 0:27 /docker/abc /sys/fs/cgroup/cpu ro - cgroup cgroup rw,cpu,cpuacct\n"
        "32 30 0:28 /docker/abc /sys/fs/cgroup/cpuset ro - cgroup cgroup rw,cpuset\n");
  write("/sys/fs/cgroup/cpu/cpu.cfs_quota_us", "50000\n");
  write("/sys/fs/cgroup/cpu/cpu.cfs_period_us", "100000\n");
  write("/sys/fs/cgroup/cpuset/cpuset.effective_cpus", "2-3\n");
  const CgroupLimits limits = read_cgroup_limits(root_);
  EXPECT_EQ(limits.cpus.value_or(CpuSet{}).to_string(), "2,3");
  ASSERT_TRUE(limits.quota.has_value());
  EXPECT_DOUBLE_EQ(limits.quota->cpus(), 0.5);
}

TEST_F(FakeRoot, no_cgroup_files_mean_no_limits) {
  EXPECT_FALSE(read_cgroup_limits(root_).cpus.has_value());
  EXPECT_FALSE(read_cgroup_limits(root_).quota.has_value());
  write("/proc/self/cgroup", "4:cpu:/\nnonsense\n");
  write("/proc/self/mountinfo", "nonsense\n31 30 0:27 / /cg rw - cgroup cgroup rw,cpu\n");
  write("/cg/cpu.cfs_quota_us", "-1\n");
  write("/cg/cpu.cfs_period_us", "100000\n");
  EXPECT_FALSE(read_cgroup_limits(root_).quota.has_value());
}

TEST_F(FakeRoot, block_device_node_comes_from_the_pci_parent_through_partitions_and_mappings) {
  write("/sys/devices/pci0000:40/nvme/nvme0/nvme0n1/nvme0n1p2/dev", "259:2\n");
  write("/sys/devices/pci0000:40/nvme/numa_node", "1\n");
  fs::create_directories(root_ + "/sys/dev/block");
  fs::create_symlink(root_ + "/sys/devices/pci0000:40/nvme/nvme0/nvme0n1/nvme0n1p2",
                     root_ + "/sys/dev/block/259:2");
  EXPECT_EQ(numa_node_of_block_device(root_, "259:2"), 1u);
  fs::create_directories(root_ + "/sys/devices/virtual/block/dm-0/slaves");
  fs::create_symlink(root_ + "/sys/devices/pci0000:40/nvme/nvme0/nvme0n1/nvme0n1p2",
                     root_ + "/sys/devices/virtual/block/dm-0/slaves/nvme0n1p2");
  fs::create_symlink(root_ + "/sys/devices/virtual/block/dm-0", root_ + "/sys/dev/block/253:0");
  EXPECT_EQ(numa_node_of_block_device(root_, "253:0"), 1u);
  EXPECT_EQ(numa_node_of_block_device(root_, "8:1"), std::nullopt);
}

TEST_F(FakeRoot, a_device_without_a_node_is_unknown) {
  write("/sys/devices/virtio/block/vda/dev", "254:0\n");
  write("/sys/devices/virtio/numa_node", "-1\n");
  fs::create_directories(root_ + "/sys/dev/block");
  fs::create_symlink(root_ + "/sys/devices/virtio/block/vda", root_ + "/sys/dev/block/254:0");
  EXPECT_EQ(numa_node_of_block_device(root_, "254:0"), std::nullopt);
}

TEST(Topology, this_machine_is_readable_and_plannable) {
  const auto topology =
      read_topology({.data_dir = "/var/lib/does-not-exist-yet", .listen_host = "127.0.0.1"});
  ASSERT_TRUE(topology.has_value()) << topology.error().message;
  EXPECT_FALSE(topology->allowed().empty());
  EXPECT_FALSE(topology->numa_nodes.empty());
  const auto plan = plan_placement(*topology, {.cores = 1});
  ASSERT_TRUE(plan.has_value()) << plan.error().message;
  EXPECT_EQ(plan->cores.size(), 1u);
}

TEST(Topology, the_affinity_mask_of_the_process_is_respected) {
  cpu_set_t before;
  ASSERT_EQ(sched_getaffinity(0, sizeof before, &before), 0);
  const auto whole = read_topology({});
  ASSERT_TRUE(whole.has_value());
  const std::uint32_t only = whole->allowed().to_vector().back();
  cpu_set_t one;
  CPU_ZERO(&one);
  CPU_SET(only, &one);
  ASSERT_EQ(sched_setaffinity(0, sizeof one, &one), 0);
  const auto narrow = read_topology({});
  ASSERT_EQ(sched_setaffinity(0, sizeof before, &before), 0);
  ASSERT_TRUE(narrow.has_value()) << narrow.error().message;
  EXPECT_EQ(narrow->allowed(), CpuSet{only});
}

}  // namespace
}  // namespace esc::topo
