#include "esc/host/requirements.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <limits>
#include <string>

#include "esc/base/units.h"

namespace esc::host {
namespace {

// A machine that lacks nothing.
MachineFacts good_machine() {
  return {.kernel = "6.1.0-18-amd64",
          .io_uring_error = "",
          .open_files_max = 1'048'576,
          .locked_bytes_max = std::numeric_limits<std::uint64_t>::max(),
          .memory_bytes = 16 * kGiB,
          .cgroup_memory_bytes = {},
          .clock = ClockState::synchronized,
          .places = {{.key = "data_dir", .path = "/srv", .file_system = 0xef53, .free_bytes = 100 * kGiB}}};
}

Requirements needs_of(std::uint32_t cores) {
  return {.cores = cores,
          .raft_groups = cores,
          .wal_bytes_per_raft_group = 256 * kMiB,
          .connections_per_core = 10'000,
          .files_per_core = 2048,
          .locked_bytes = 24 * kMiB * cores,
          .memory_bytes = 100 * kMiB * cores};
}

// The one finding that is not good; a failure of the test when there are others.
Finding only_trouble(const MachineFacts& facts, std::uint32_t cores = 2) {
  std::vector<Finding> findings = evaluate_machine(needs_of(cores), facts);
  std::erase_if(findings, [](const Finding& finding) { return finding.grade == Grade::good; });
  EXPECT_EQ(findings.size(), 1u);
  if (findings.size() != 1) return {};
  EXPECT_FALSE(findings[0].fix.empty()) << findings[0].says;
  EXPECT_EQ(findings[0].event.empty(), findings[0].grade == Grade::failure) << findings[0].says;
  return findings[0];
}

TEST(Requirements, a_good_machine_has_no_trouble) {
  for (const Finding& finding : evaluate_machine(needs_of(2), good_machine()))
    EXPECT_EQ(finding.grade, Grade::good) << finding.says;
}

TEST(Requirements, the_version_of_the_kernel_decides_nothing) {
  MachineFacts facts = good_machine();
  facts.kernel = "5.14.0-503.el9.x86_64";
  for (const Finding& finding : evaluate_machine(needs_of(2), facts))
    EXPECT_EQ(finding.grade, Grade::good) << finding.says;
}

TEST(Requirements, forbidden_io_uring_is_a_failure_only_if_the_setting_requires_it) {
  MachineFacts facts = good_machine();
  facts.io_uring_error = "io_uring is forbidden (Operation not permitted): set the sysctl";
  facts.locked_bytes_max = 0;  // only io_uring locks memory
  const Finding fallback = only_trouble(facts);
  EXPECT_EQ(fallback.grade, Grade::advice);
  EXPECT_EQ(fallback.event, "io_uring_unavailable");
  EXPECT_TRUE(fallback.warns);
  EXPECT_EQ(fallback.fix, "set the sysctl");
  EXPECT_TRUE(fallback.says.contains("more CPU time")) << fallback.says;
  Requirements needs = needs_of(2);
  needs.io_backend = IoChoice::io_uring;
  const Finding required = evaluate_machine(needs, facts).at(1);
  EXPECT_EQ(required.grade, Grade::failure);
  EXPECT_EQ(required.fix, "set the sysctl; or set tuning.io_backend = \"auto\"");
  needs.io_backend = IoChoice::epoll;
  EXPECT_EQ(evaluate_machine(needs, facts).at(1).event, "epoll_chosen");
  EXPECT_FALSE(evaluate_machine(needs, facts).at(1).warns);
  EXPECT_EQ(evaluate_machine(needs, good_machine()).at(1).event, "epoll_chosen");
}

TEST(Requirements, directories_that_do_not_last_are_a_risk_and_volatile_ones_need_a_setting) {
  for (const std::uint64_t type : {0x01021994U, 0x794c7630U, 0x6969U}) {
    MachineFacts facts = good_machine();
    facts.places[0].file_system = type;
    EXPECT_EQ(only_trouble(facts).grade, type == 0x6969U ? Grade::risk : Grade::failure);
    EXPECT_EQ(only_trouble(facts).subject, "data_dir");
    Requirements allowing = needs_of(2);
    allowing.allows_volatile_storage = true;
    EXPECT_EQ(std::ranges::count(evaluate_machine(allowing, facts), Grade::risk, &Finding::grade), 1);
  }
  MachineFacts facts = good_machine();
  facts.places[0].free_bytes = 10 * kMiB;
  EXPECT_EQ(only_trouble(facts).event, "little_space");
  facts = good_machine();
  facts.places[0].writable = false;
  EXPECT_EQ(only_trouble(facts).grade, Grade::failure);
}

// What is advised may be typed at once, as root.
TEST(Requirements, nobody_is_told_to_give_away_what_belongs_to_others) {
  MachineFacts facts = good_machine();
  facts.user = "escd";
  StoragePlace& place = facts.places[0];
  place = {.key = "data_dir", .path = "/", .wanted = "/data/d", .writable = false};
  EXPECT_EQ(only_trouble(facts).says, "/data/d does not exist, and the user escd cannot create it in /");
  EXPECT_EQ(only_trouble(facts).fix, "sudo install -d -o escd -m 750 /data/d");
  place = {.key = "data_dir", .path = "/srv", .wanted = "/srv", .writable = false};
  EXPECT_EQ(only_trouble(facts).fix,
            "create a dedicated directory with sudo install -d -o escd -m 750 /srv/escd, and set data_dir = "
            "\"/srv/escd\"");
  place.contents = StoragePlace::Contents::nothing;
  EXPECT_TRUE(only_trouble(facts).fix.starts_with("if a disk belongs there, mount it"))
      << only_trouble(facts).fix;
  place.contents = StoragePlace::Contents::data_of_escd;
  EXPECT_TRUE(only_trouble(facts).fix.ends_with("sudo chown -R escd /srv")) << only_trouble(facts).fix;
  place.read_only = true;
  EXPECT_NE(only_trouble(facts).says.find("read-only"), std::string::npos);
  place = {
      .key = "data_dir", .path = "/srv/otto", .wanted = "/srv/otto/d", .writable = false, .closed = true};
  EXPECT_NE(only_trouble(facts).says.find("cannot access"), std::string::npos);
  EXPECT_EQ(only_trouble(facts).fix.find("otto"), std::string::npos) << only_trouble(facts).fix;
}

TEST(Requirements, a_disk_that_is_not_mounted_is_a_failure_also_when_one_could_write_there) {
  MachineFacts facts = good_machine();
  facts.places[0].unmounted = "/srv";
  EXPECT_EQ(only_trouble(facts).grade, Grade::failure);
  EXPECT_TRUE(only_trouble(facts).fix.starts_with("sudo mount /srv;"));
}

TEST(MachineFacts, know_which_disk_of_fstab_is_missing) {
  namespace fs = std::filesystem;
  std::string pattern = (fs::temp_directory_path() / "esc-fstab-XXXXXX").string();
  ASSERT_NE(mkdtemp(pattern.data()), nullptr);
  const std::string root = fs::canonical(pattern);
  fs::create_directories(root + "/disk one/lost+found");
  const std::string fstab = root + "/fstab";
  const std::string mounts = root + "/mounts";
  std::ofstream(fstab) << "# a comment\nUUID=1 / ext4 defaults 0 1\nUUID=2 " << root
                       << "/disk\\040one ext4 nofail 0 2\nUUID=3 " << root << "/by-hand ext4 noauto 0 2\n";
  std::ofstream(mounts) << "/dev/sda1 / ext4 rw 0 0\n";
  EXPECT_EQ(unmounted_above(root + "/disk one/escd/data", fstab, mounts), root + "/disk one");
  EXPECT_EQ(unmounted_above(root + "/disk one", fstab, mounts), root + "/disk one");
  EXPECT_EQ(unmounted_above(root + "/by-hand", fstab, mounts), "");
  EXPECT_EQ(unmounted_above(root + "/elsewhere", fstab, mounts), "");
  EXPECT_EQ(unmounted_above(root + "/disk one", root + "/none", mounts), "");
  std::ofstream(root + "/disk one/file") << "of whoever uses it without a disk";
  EXPECT_EQ(unmounted_above(root + "/disk one/escd", fstab, mounts), "");
  fs::remove(root + "/disk one/file");
  std::ofstream(mounts, std::ios::app) << "/dev/sdb1 " << root << "/disk\\040one ext4 rw 0 0\n";
  EXPECT_EQ(unmounted_above(root + "/disk one/escd", fstab, mounts), "");
  fs::remove_all(root);
}

// A relative name of one letter, too.
TEST(MachineFacts, look_at_the_nearest_directory_that_exists) {
  const MachineFacts facts = read_machine("d", "/proc/no/such/directory", {});
  ASSERT_EQ(facts.places.size(), 2u);
  EXPECT_EQ(facts.places[0].path, ".");
  EXPECT_EQ(facts.places[0].wanted, "d");
  EXPECT_TRUE(facts.places[0].is_directory);
  EXPECT_EQ(facts.places[1].path, "/proc");
}

TEST(Requirements, limits_are_compared_with_what_the_configuration_takes) {
  MachineFacts facts = good_machine();
  facts.open_files_max = 4096;
  EXPECT_EQ(only_trouble(facts).event, "few_descriptors");
  facts = good_machine();
  facts.locked_bytes_max = 8 * kMiB;
  EXPECT_EQ(only_trouble(facts).grade, Grade::advice);
  facts = good_machine();
  facts.cgroup_memory_bytes = 256 * kMiB;
  EXPECT_EQ(only_trouble(facts, 8).event, "little_memory");
  for (const Finding& finding : evaluate_machine(needs_of(1), facts))
    EXPECT_EQ(finding.grade, Grade::good) << "one core fits: " << finding.says;
}

TEST(Requirements, a_clock_that_runs_free_is_told_and_one_that_may_not_be_asked_is_not) {
  MachineFacts facts = good_machine();
  facts.clock = ClockState::free;
  EXPECT_EQ(only_trouble(facts).grade, Grade::advice);
  facts.clock = ClockState::unknown;
  for (const Finding& finding : evaluate_machine(needs_of(1), facts))
    EXPECT_EQ(finding.grade, Grade::good) << finding.says;
}

}  // namespace
}  // namespace esc::host
