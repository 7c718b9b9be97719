// tests/e2e/suites/host_tuning.py tests the commands, including crashes and reboots.
#include <gtest/gtest.h>
#include <linux/ethtool.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <thread>

#include "../../src/host/kernel_values.h"
#include "esc/host/tuner.h"
#include "esc/host/verify.h"
#include "topo/machines.h"

namespace esc::host {
namespace {

// A copy with four CPUs, of which CPU 0 does the housekeeping, and with a simulated network card.
class Tuning : public ::testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(::mkdtemp(root_.data()), nullptr);
    target_.plan = topo::plan_placement(target_.topology, {}).value();
  }
  void TearDown() override { std::filesystem::remove_all(root_); }

  Machine machine() {
    return Machine::copy(root_, [this](const std::string&, void* command) {
      switch (*static_cast<std::uint32_t*>(command)) {
        case ETHTOOL_GRINGPARAM: *static_cast<ethtool_ringparam*>(command) = rings_; return 0;
        case ETHTOOL_GCOALESCE: *static_cast<ethtool_coalesce*>(command) = moderation_; return 0;
        case ETHTOOL_SCOALESCE: return moderate(*static_cast<ethtool_coalesce*>(command));
        default:
          rings_ = *static_cast<ethtool_ringparam*>(command);
          on_new_rings_();
          return 0;
      }
    });
  }
  // Like some real drivers, this one rejects a new delay while the moderation is adaptive.
  int moderate(const ethtool_coalesce& wanted) {
    if (wanted.use_adaptive_rx_coalesce != 0 && wanted.rx_coalesce_usecs != moderation_.rx_coalesce_usecs)
      return EINVAL;
    moderation_ = wanted;
    return 0;
  }
  void place(const topo::PlacementRequest& request) {
    target_.request = request;
    target_.plan = topo::plan_placement(target_.topology, request).value();
  }
  Setting planned(const std::string& name) {
    const Settings plan = preview_tuning(machine(), target_, journal_);
    const auto found = std::ranges::find(plan, name, &Setting::name);
    return found == plan.end() ? Setting() : *found;
  }
  void put(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text;
  }
  void add_card() {
    put("/sys/class/net/eth0/device", "");
    put("/sys/class/net/eth0/flags", "0x1003\n");
  }
  void add_interrupt() {
    put("/sys/kernel/irq/9/actions", "eth0\n");
    put(kAffinity, "0-3\n");
  }
  Settings apply() { return apply_tuning(machine(), target_, journal_).value(); }
  void undo() {
    journal_ = load_journal(machine()).value().value();
    EXPECT_TRUE(undo_tuning(machine(), journal_).has_value());
    EXPECT_FALSE(machine().exists(kJournalFile));
  }

  static constexpr const char* kAffinity = "/proc/irq/9/smp_affinity_list";
  std::string root_ = std::filesystem::temp_directory_path() / "esc-host-XXXXXX";
  TuningTarget target_{.goal = TuningGoal::latency, .topology = topo::make_machine({.cores_per_socket = 4})};
  Journal journal_;
  ethtool_ringparam rings_{
      .rx_max_pending = 8192, .tx_max_pending = 512, .rx_pending = 256, .tx_pending = 128};
  ethtool_coalesce moderation_{
      .rx_coalesce_usecs = 50, .tx_coalesce_usecs = 77, .use_adaptive_rx_coalesce = 1};
  std::function<void()> on_new_rings_ = [] {};
};

TEST_F(Tuning, a_card_is_tuned_within_its_limits_and_restored) {
  const auto values = [this] {
    return std::vector{rings_.rx_pending, rings_.tx_pending, moderation_.use_adaptive_rx_coalesce,
                       moderation_.rx_coalesce_usecs, moderation_.tx_coalesce_usecs};
  };
  const auto before = values();
  add_card();
  apply();
  EXPECT_EQ(values(), (std::vector<std::uint32_t>{1024, 512, 0, 8, 77}));
  target_.goal = TuningGoal::throughput;
  apply();
  EXPECT_EQ(values(), (std::vector<std::uint32_t>{4096, 512, 1, 50, 77}));
  undo();
  EXPECT_EQ(values(), before);
}

TEST_F(Tuning, a_value_that_the_driver_rounds_is_no_drift_and_is_restored) {
  add_card();
  on_new_rings_ = [this] { rings_.rx_pending = std::min(rings_.rx_pending, 1000u); };
  apply();
  EXPECT_TRUE(find_drift(machine(), target_, journal_).empty());
  undo();
  EXPECT_EQ(rings_.rx_pending, 256u);
}

TEST_F(Tuning, an_interrupt_that_a_change_creates_is_also_moved) {
  add_card();
  on_new_rings_ = [this] { add_interrupt(); };
  apply();
  EXPECT_EQ(machine().line(kAffinity), "0");
}

TEST_F(Tuning, an_affinity_is_restored_in_the_notation_of_the_kernel) {
  add_interrupt();
  put(kAffinity, "0-1,3\n");
  apply();
  undo();
  EXPECT_EQ(machine().line(kAffinity), "0-1,3");
}

TEST_F(Tuning, nothing_changes_if_the_journal_cannot_be_written) {
  add_interrupt();
  put(kJournalDirectory, "not a directory");
  EXPECT_FALSE(apply_tuning(machine(), target_, journal_).has_value());
  EXPECT_EQ(machine().line(kAffinity), "0-3");
}

TEST_F(Tuning, irqbalance_is_configured_in_the_file_of_its_unit_and_keeps_other_bans) {
  target_.plan = topo::plan_placement(target_.topology, {.cores = 1}).value();
  put("/usr/lib/systemd/system/irqbalance.service", "EnvironmentFile=/etc/sysconfig/irqbalance\n");
  put("/etc/sysconfig/irqbalance", "IRQBALANCE_BANNED_CPUS=\"8\"\n");
  apply();
  EXPECT_TRUE(machine()
                  .text("/etc/sysconfig/irqbalance")
                  .value()
                  .contains("CPULIST=1,3\nIRQBALANCE_BANNED_CPUS=a\n"));
}

TEST_F(Tuning, apply_fails_if_irqbalance_moves_an_interrupt_back) {
  add_interrupt();
  Settings results = apply();
  check_irqbalance(machine(), target_, journal_, [] {}, results);
  EXPECT_EQ(std::ranges::count(results, SettingState::failed, &Setting::state), 0);
  check_irqbalance(machine(), target_, journal_, [this] { put(kAffinity, "2\n"); }, results);
  EXPECT_EQ(std::ranges::count(results, SettingState::failed, &Setting::state), 1);
}

TEST_F(Tuning, a_block_leaves_the_other_lines_of_a_file_unchanged) {
  const Location file{.kind = Location::Kind::irqbalance, .path = "/etc/file"};
  for (const std::string text : {"", "\n", "A=1", "A=1\n", "A=\xff\n\n"}) {
    put(file.path, text);
    for (const char* value : {"B=1", "B=2\nC=3", ""})
      ASSERT_TRUE(set_value(machine(), file, value).has_value());
    EXPECT_EQ(machine().text(file.path).value(), text);
  }
  put(file.path, "A=1");
  ASSERT_TRUE(set_value(machine(), file, "B=1").has_value());
  put(file.path, machine().text(file.path).value() + "LATER=1\n");
  ASSERT_TRUE(set_value(machine(), file, "").has_value());
  EXPECT_EQ(machine().text(file.path).value(), "A=1\nLATER=1\n");
}

TEST_F(Tuning, the_isolation_of_an_operator_is_left_alone) {
  put("/usr/sbin/update-grub", "");
  put("/proc/cmdline", "isolcpus=3\n");
  journal_.options.boot = true;
  apply();
  EXPECT_FALSE(machine().exists("/etc/default/grub.d"));
}

TEST_F(Tuning, isolation_that_an_operator_adds_later_replaces_that_of_apply) {
  put("/usr/sbin/update-grub", "");
  put("/etc/default/grub", "#GRUB_CMDLINE_LINUX=isolcpus=3\n");
  journal_.options.boot = true;
  apply();
  apply();
  EXPECT_TRUE(machine().exists("/etc/default/grub.d/escd-tune.cfg"));
  put("/etc/default/grub", "GRUB_CMDLINE_LINUX=isolcpus=3\n");
  apply();
  EXPECT_FALSE(machine().exists("/etc/default/grub.d/escd-tune.cfg"));
}

TEST_F(Tuning, an_earlier_isolation_does_not_limit_the_next_one) {
  put("/usr/sbin/update-grub", "");
  journal_.options.boot = true;
  place({.cores = 1});
  apply();
  put("/proc/cmdline", "isolcpus=managed_irq,domain,1\n");
  target_.topology.isolated = topo::CpuSet{1};
  place({});
  EXPECT_TRUE(planned("kernel parameters").wanted.value().contains("domain,1-3"));
}

TEST_F(Tuning, the_plan_says_if_isolation_would_move_the_data_cores) {
  EXPECT_EQ(planned("placement after isolation").note, "");
  target_.topology.io_interrupts = {{.allowed = {0, 1, 2, 3}, .effective = {3}, .movable = false}};
  place({});
  EXPECT_TRUE(planned("kernel parameters").note.contains("domain,1-3"));
  EXPECT_TRUE(planned("placement after isolation").note.ends_with("instead of on CPU 0-2"));
  put("/usr/sbin/update-grub", "");
  put("/etc/default/grub", "GRUB_CMDLINE_LINUX=\"isolcpus=2\"\n");
  EXPECT_EQ(planned("kernel parameters").state, SettingState::skipped);
  EXPECT_EQ(planned("placement after isolation").note, "");
}

TEST_F(Tuning, a_machine_with_grubby_gets_the_command) {
  put("/usr/sbin/grubby", "");
  EXPECT_TRUE(planned("kernel parameters").note.contains("--args='isolcpus=managed_irq,domain,1-3'"));
}

TEST_F(Tuning, interrupts_get_the_cpus_back_that_the_node_releases) {
  add_interrupt();
  apply();
  place({.cores = 1});
  apply();
  EXPECT_EQ(machine().line(kAffinity), "0,2-3");
  put(kAffinity, "3\n");  // irqbalance may choose among them
  EXPECT_TRUE(find_drift(machine(), target_, journal_).empty());
}

TEST_F(Tuning, an_interrupt_moves_to_the_numa_node_of_its_device) {
  target_.topology = topo::make_machine({.sockets = 2, .cores_per_socket = 32, .threads_per_core = 2});
  place({});
  add_interrupt();
  put(kAffinity, "0-127\n");
  put("/proc/irq/9/node", "1\n");
  apply();
  EXPECT_EQ(cpus_in(machine().line(kAffinity)),
            target_.plan.housekeeping_cpus & target_.topology.cpus_of_node(1));
  EXPECT_TRUE(find_drift(machine(), target_, journal_).empty());
}

TEST_F(Tuning, per_core_interrupts_share_one_row) {
  for (const std::string number : {"1", "2", "3"}) {
    put("/sys/kernel/irq/" + number + "/actions", "nvme0q" + number);
    put("/proc/irq/" + number + "/smp_affinity_list", number == "1" ? "0-1" : number);
  }
  EXPECT_EQ(planned("IRQ 1 (nvme0q1)").state, SettingState::unavailable);
  EXPECT_TRUE(planned("per-core interrupts").note.contains("2 in all"));
}

TEST_F(Tuning, a_reused_interrupt_number_is_not_written) {
  add_interrupt();
  const Location location = planned("IRQ 9 (eth0)").location;
  put("/sys/kernel/irq/9/actions", "another\n");
  EXPECT_FALSE(set_value(machine(), location, "0").has_value());
  EXPECT_EQ(machine().line(kAffinity), "0-3");
}

TEST_F(Tuning, a_link_is_back_in_its_bond_before_the_next_change) {
  const std::string state = "/sys/class/net/eth0/bonding_slave/mii_status";
  add_card();
  put("/sys/class/net/eth0/carrier", "1\n");
  put(state, "up\n");
  std::jthread bond;
  on_new_rings_ = [&] {
    EXPECT_EQ(machine().line(state), "up");
    put(state, "down\n");
    bond = std::jthread([&] {
      std::this_thread::sleep_for(std::chrono::milliseconds(300));
      EXPECT_TRUE(machine().replace(state, "up\n").has_value());
    });
  };
  apply();
  EXPECT_EQ(machine().line(state), "up");
}

TEST_F(Tuning, the_journal_knows_a_value_that_another_change_has_altered) {
  add_card();
  std::optional<std::string> journaled;
  on_new_rings_ = [&, calls = 0]() mutable {
    if (++calls == 2) rings_.rx_pending = 512;  // a side effect of tx-ring
    journaled = load_journal(machine()).value().value().entries.front().replacing;
  };
  apply();
  EXPECT_EQ(journaled, "512");
}

TEST_F(Tuning, the_sandbox_of_the_node_does_not_change_the_mount) {
  put("/proc/self/mounts",
      "/dev/a / ext4 rw 0 0\n/dev/a /state/escd ext4 rw 0 0\n/dev/b /state/escd/wal xfs rw 0 0\n");
  EXPECT_EQ(find_mount(machine(), "/state/escd").value().point, "/");
  EXPECT_EQ(find_mount(machine(), "/state/escd/wal/0").value().point, "/state/escd/wal");
}

TEST(Affinity, a_lack_of_vectors_is_not_reported_as_a_full_disk) {
  EXPECT_TRUE(affinity_failure(ENOSPC).error().message.contains("interrupt vector"));
  EXPECT_EQ(affinity_failure(EIO).error().code, Errc::unsupported);
}

TEST_F(Tuning, the_write_cache_cannot_be_written) {
  const Location cache{.path = "/sys/block/sda/queue/write_cache"};
  put(cache.path, "write back\n");
  EXPECT_FALSE(machine().write(cache, "write through").has_value());
  EXPECT_EQ(machine().read(cache), "write back");
}

TEST_F(Tuning, the_journal_keeps_any_bytes) {
  journal_.options.configuration = {"data_dir=/a \"b\"\n\xff\\x41"};
  apply();
  EXPECT_EQ(load_journal(machine()).value().value().options.configuration, journal_.options.configuration);
}

TEST(CpuMask, has_words_of_32_bits) {
  EXPECT_EQ(format_cpu_mask({}), "0");
  EXPECT_EQ(format_cpu_mask({0, 31, 65}), "2,00000000,80000001");
  EXPECT_EQ(parse_cpu_mask("0002,00000000,80000001"), (topo::CpuSet{0, 31, 65}));
  for (const char* text : {"", "g", "1,", "0-3"}) EXPECT_FALSE(parse_cpu_mask(text).has_value()) << text;
}

TEST(Verify, a_verdict_needs_a_clear_difference_in_every_round) {
  const Rounds slow(10, {100, 100, 9000});
  Rounds fast(10, {80, 80, 80});
  EXPECT_EQ(compare_rounds(slow, fast).verdict, "better");
  EXPECT_EQ(compare_rounds(fast, slow).verdict, "worse");
  EXPECT_EQ(compare_rounds(slow, Rounds(10, {98, 98, 98})).verdict, "no measurable difference");
  fast[3] = {101};
  EXPECT_EQ(compare_rounds(slow, fast).verdict, "no measurable difference");
}

}  // namespace
}  // namespace esc::host
