// Tests the saving and the price of a long idle watermark delay (docs/formats/wal.md).
#include <gtest/gtest.h>

#include "cluster_world.h"
#include "esc/wal/dump.h"

namespace esc::replica::test {
namespace {

struct LateWatermarks : ClusterWorld {
  explicit LateWatermarks(std::uint32_t voters) : ClusterWorld(voters) {
    for (const auto& each : nodes) {
      each->options.checkpoint_interval = 1000 * kSecond;
      each->options.wal.replicated_watermark_after = 200 * kMillisecond;
    }
    boot_all();
    EXPECT_NE(wait_for_leader(), nullptr);
    EXPECT_TRUE(run_until([this] { return whole(); }));
    run_for(kSecond);
  }

  // Returns the number of WAL frames per node that 50 entries in about one second cost.
  std::uint64_t frames_for_fifty_entries() {
    const auto frames = [this] {
      std::uint64_t sum = 0;
      for (const auto& each : nodes) sum += each->group->wal().stats().frames_written;
      return sum;
    };
    const std::uint64_t before = frames();
    for (int i = 0; i < 50; ++i) {
      EXPECT_EQ(commit_one(*leader()), Errc::ok);
      run_for(20 * kMillisecond);
    }
    return (frames() - before) / nodes.size();
  }
};

struct LastEntryFrame final : wal::DumpVisitor {
  void on_segment(const wal::DumpedSegment&) override {}
  void on_frame(const wal::DumpedFrame& frame) override {
    if (frame.header.kind != logfmt::FrameKind::entries || frame.header.lsn < lsn) return;
    lsn = frame.header.lsn;
    path = frame.segment->path;
    position = frame.position;
  }
  void on_entry(const wal::DumpedFrame&, const logfmt::EntryView&) override {}
  void on_malformed_entry(const wal::DumpedFrame&, std::size_t) override {}

  std::uint64_t lsn = 0;
  std::string path;
  std::uint64_t position = 0;
};

void crash_and_damage_last_entry(ClusterNode& node) {
  node.crash();
  sim::SimFiles files(node.fs);
  LastEntryFrame last;
  ASSERT_TRUE(wal::scan_directory(files, "/data/wal", last));
  node.fs.corrupt(last.path, last.position + logfmt::kFrameHeaderBytes, 0x10);
}

TEST(IdleWatermark, a_long_delay_saves_the_second_flush_only_with_three_voters) {
  EXPECT_LE(LateWatermarks(3).frames_for_fifty_entries(), 55u);
  EXPECT_GE(LateWatermarks(2).frames_for_fifty_entries(), 100u);
  EXPECT_GE(LateWatermarks(1).frames_for_fifty_entries(), 100u);
}

TEST(IdleWatermark, damage_after_the_delay_is_reported) {
  LateWatermarks world(3);
  ClusterNode& victim = *world.leader();
  ASSERT_EQ(world.commit_one(victim), Errc::ok);
  world.run_for(220 * kMillisecond);
  crash_and_damage_last_entry(victim);
  const Status booted = victim.boot();
  ASSERT_FALSE(booted.has_value());
  EXPECT_EQ(booted.error().code, Errc::corruption);
}

TEST(IdleWatermark, the_other_replicas_restore_an_entry_that_is_damaged_within_the_delay) {
  for (const bool leads : {true, false}) {
    SCOPED_TRACE(leads ? "leader" : "follower");
    LateWatermarks world(3);
    ClusterNode& victim = leads ? *world.leader() : world.node(world.leader()->number % 3 + 1);
    ASSERT_EQ(world.commit_one(*world.leader()), Errc::ok);
    const Index last = world.leader()->group->commit_index();
    const Term term = world.leader()->group->wal().term_at(last);
    world.run_for(100 * kMillisecond);
    crash_and_damage_last_entry(victim);
    ASSERT_TRUE(victim.boot().has_value());
    EXPECT_LT(victim.group->wal().last_index(), last);
    if (!leads) {  // the leader remembers the acknowledgment, so the follower quarantines its replica
      ASSERT_TRUE(world.run_until([&] { return !victim.damage.empty(); }));
      victim.crash();
      world.boot(victim.number);
    }
    ASSERT_TRUE(world.run_until(
        [&] { return victim.group->commit_index() >= last && victim.group->wal().has(last); }));
    EXPECT_EQ(victim.group->wal().term_at(last), term);
    EXPECT_EQ(victim.failure, "");
  }
}

}  // namespace
}  // namespace esc::replica::test
