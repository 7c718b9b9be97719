// A single server whose write-ahead log is not there, although a checkpoint is: its disk is not mounted, or
// the configuration names another directory.
#include "esc/wal/log.h"
#include "group_world.h"

namespace esc::replica::test {
namespace {

constexpr PartitionId kLostOne{1};

struct LostLog : World {
  LostLog() : World(71) {
    open_and_lead();
    create(kLostOne);
    append_eventually(kLostOne, 1, 2000);
    EXPECT_TRUE(turn_until([&] { return all_acknowledged(); }));
    turn_for(2 * kSecond);  // a checkpoint
    close(sim::CrashKind::process);
    const auto entries = files.list("/wal");
    for (const io::DirectoryEntry& entry : *entries)
      EXPECT_TRUE(files.remove("/wal/" + entry.name).has_value());
  }
  void expect_refusal() {
    const Status rejected = open();
    ASSERT_FALSE(rejected.has_value());
    EXPECT_NE(rejected.error().message.find("/wal is missing"), std::string::npos)
        << rejected.error().message;
  }
};

TEST(LostLog, is_missed_at_each_start) {
  LostLog world;
  for (int start = 0; start < 3; ++start) {
    world.expect_refusal();
    EXPECT_TRUE(world.files.list("/wal")->empty()) << "the next start would take it for the log";
  }
}

TEST(LostLog, is_missed_behind_the_new_one_that_release_0_1_0_has_made) {
  LostLog world;
  const auto none = [](const wal::RecoveredFrame&) { return Status(); };
  wal::RecoveryReport report;
  ASSERT_TRUE(
      wal::Log::open(world.files, world.disk, world.quiet_clock, world.options.wal, Index(0), none, report));
  world.expect_refusal();
  world.expect_refusal();
}

TEST(LostLog, can_be_given_up) {
  LostLog world;
  ASSERT_TRUE(io::write_file_atomically(world.files, "/wal/wal-00000000.seg.tmp", {}).has_value());
  world.open_and_lead();
  world.check_contents(kLostOne);
  ASSERT_NO_FATAL_FAILURE(world.append_eventually(kLostOne, 1, 2000));
  ASSERT_TRUE(world.turn_until([&] { return world.all_acknowledged(); }));
  world.close(sim::CrashKind::process);
  world.open_and_lead();
  world.check_contents(kLostOne);
}

}  // namespace
}  // namespace esc::replica::test
