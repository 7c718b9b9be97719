// Crashes, full disks and failing disks. ESC_LONG=1 runs many more seeds.
#include <gtest/gtest.h>

#include "world.h"

namespace esc::wal {
namespace {

std::uint64_t seeds(std::uint64_t short_run, std::uint64_t long_factor = 50) {
  return long_run() ? short_run * long_factor : short_run;
}

// Writes, votes, releases and crashes at random; after each crash every acknowledged frame and vote is back.
void run_life(std::uint64_t seed) {
  SCOPED_TRACE("seed " + std::to_string(seed));
  World w(seed);
  Prng dice = Prng(seed).fork(99);
  w.options.depth = static_cast<std::uint32_t>(1 + dice.below(3));
  w.options.watermark_after = dice.chance(1, 2) ? kMillisecond : 50 * kMillisecond;
  Index released{0};
  Index checkpoint{0};  // what a restarted replica would open with; at least `released`
  for (int life = 0; life < 6; ++life) {
    const auto opened = w.open(checkpoint);
    ASSERT_TRUE(opened) << opened.error().message;
    ASSERT_NO_FATAL_FAILURE(w.check_recovered(checkpoint));
    if (w.report.hard_state != w.durable_state) {
      // A vote whose answer the crash swallowed may be there; never an older one.
      ASSERT_EQ(w.report.hard_state, w.saved);
      w.durable_state = w.saved;
    }
    const std::uint64_t actions = 5 + dice.below(60);
    for (std::uint64_t i = 0; i < actions; ++i) {
      const std::uint64_t draw = dice.below(20);
      if (draw < 12) {
        ASSERT_TRUE(w.append(static_cast<std::uint32_t>(1 + dice.below(3)),
                             static_cast<std::uint32_t>(dice.below(9000))));
      } else if (draw < 14) {
        if (!w.hard_state_pending) {
          w.term = w.term.next();
          w.save_hard_state({w.term, NodeId{static_cast<std::uint32_t>(dice.below(3))}});
        }
      } else if (draw < 15) {
        w.turn_for(static_cast<Nanos>(dice.below(20)) * kMillisecond);
      } else if (draw < 17) {
        Index durable{0};
        for (const Written& frame : w.written)
          if (frame.acknowledged) durable = frame.last_index;
        checkpoint = std::max(checkpoint, durable);
        if (dice.chance(1, 2)) {
          released = checkpoint;
          w.log->release_through(released);
        }
      } else {
        w.turn();
      }
    }
    for (std::uint64_t i = dice.below(30); i > 0; --i) w.turn();
    w.crash(dice.chance(1, 3) ? sim::CrashKind::process : sim::CrashKind::power);
  }
}

TEST(Crash, acknowledged_frames_and_votes_survive_any_crash) {
  for (std::uint64_t seed = 1; seed <= seeds(150); ++seed) ASSERT_NO_FATAL_FAILURE(run_life(seed));
}

// The same history, cut after each step of its events.
TEST(Crash, at_every_step_of_creation_and_of_the_first_segments) {
  const std::uint64_t stride = long_run() ? 1 : 7;
  for (std::uint64_t cut = 0; cut < 300; cut += stride) {
    SCOPED_TRACE("cut after " + std::to_string(cut) + " turns");
    World w(1000 + cut);
    ASSERT_TRUE(w.open());
    std::uint64_t turns = 0;
    while (turns < cut) {
      if (w.log->can_write(2 * kBlockBytes)) {
        ASSERT_TRUE(w.append(1, 5000));
      }
      w.turn();
      ++turns;
    }
    w.crash(sim::CrashKind::power);
    const auto opened = w.open();
    ASSERT_TRUE(opened) << opened.error().message;
    ASSERT_NO_FATAL_FAILURE(w.check_recovered(Index{0}));
    w.append_and_drain(1, 100);
  }
}

// SIGKILL, restart, power cut: what the restarted process recovered it may have acknowledged.
TEST(Crash, what_was_recovered_after_a_kill_survives_a_power_cut) {
  for (std::uint64_t seed = 1; seed <= seeds(100); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World w(5000 + seed);
    ASSERT_TRUE(w.open());
    for (int i = 0; i < 20; ++i) ASSERT_TRUE(w.append(1, 4000));
    w.crash(sim::CrashKind::process);
    ASSERT_TRUE(w.open());
    ASSERT_NO_FATAL_FAILURE(w.check_recovered(Index{0}));  // marks them acknowledged
    w.crash(sim::CrashKind::power);
    const auto opened = w.open();
    ASSERT_TRUE(opened) << opened.error().message;
    ASSERT_NO_FATAL_FAILURE(w.check_recovered(Index{0}));
  }
}

TEST(Crash, a_torn_frame_before_a_complete_one_drops_both_for_good) {
  std::uint64_t met = 0;
  for (std::uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World w(9000 + seed);
    ASSERT_TRUE(w.open());
    for (int i = 0; i < 3; ++i) w.append_and_drain(1, 3000);
    ASSERT_TRUE(w.append(1, 9000));
    ASSERT_TRUE(w.append(1, 3000));
    w.crash(sim::CrashKind::power);
    RecoveryReport seen;
    const auto look = [](const RecoveredFrame&) { return Status{}; };
    ASSERT_TRUE(Log::inspect(w.files, w.options, Index{0}, look, seen));
    ASSERT_TRUE(w.open());
    ASSERT_EQ(seen.last_index, w.report.last_index) << "what a look from outside makes of it";
    if (w.recovered.size() == 3 && w.report.torn_detail.find("was still in flight") != std::string::npos)
      ++met;
    ASSERT_NO_FATAL_FAILURE(w.check_recovered(Index{0}));
    // The same bytes again: the stale second frame sits exactly where the next one goes.
    const std::size_t before = w.written.size();
    w.append_and_drain(1, 9000);
    w.crash(sim::CrashKind::power);
    const auto opened = w.open();
    ASSERT_TRUE(opened) << opened.error().message;
    ASSERT_EQ(w.recovered.size(), before + 1);
    ASSERT_NO_FATAL_FAILURE(w.check_recovered(Index{0}));
  }
  EXPECT_GT(met, 5U) << "the case this test is about did not occur";
}

TEST(Crash, while_the_first_frame_of_a_segment_is_in_flight_and_all_before_it_is_released) {
  for (std::uint64_t seed = 1; seed <= 60; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World w(7000 + seed);
    w.options.watermark_after = kSecond;
    ASSERT_TRUE(w.open());
    w.save_hard_state({Term{6}, NodeId{2}});
    w.drain();
    for (int i = 0; i < 14; ++i) w.append_and_drain(1, 3000);  // the segment is full
    const Index last = w.written.back().last_index;
    ASSERT_TRUE(w.append(1, 3000));
    w.log->release_through(last);
    for (std::uint64_t i = 0; i < seed % 4; ++i) w.turn();
    w.crash(sim::CrashKind::power);
    const auto opened = w.open(last);
    ASSERT_TRUE(opened) << opened.error().message;
    EXPECT_EQ(w.report.hard_state, (HardState{Term{6}, NodeId{2}}));
    ASSERT_NO_FATAL_FAILURE(w.check_recovered(last));
  }
}

// Excess segments leave the directory when a peak is over; a crash in between leaves no hole.
TEST(Crash, while_excess_segments_are_removed) {
  constexpr Nanos kUnusedFor = 30 * kSecond;  // before they are excess
  for (std::uint64_t seed = 1; seed <= 40; ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    World w(8000 + seed);
    ASSERT_TRUE(w.open());
    for (int i = 0; i < 250; ++i) ASSERT_TRUE(w.append(1, 3000));
    w.drain();
    const std::uint64_t peak = w.fs.used_bytes();
    const Index checkpoint = w.written[w.written.size() - 3].last_index;
    w.log->release_through(checkpoint);
    w.turn_for(kUnusedFor + static_cast<Nanos>(seed) * kMillisecond / 4);
    w.crash(sim::CrashKind::power);
    const auto opened = w.open(checkpoint);
    ASSERT_TRUE(opened) << opened.error().message;
    ASSERT_NO_FATAL_FAILURE(w.check_recovered(checkpoint));
    w.log->release_through(checkpoint);
    w.turn_for(kUnusedFor + 100 * kMillisecond);
    EXPECT_LT(w.fs.used_bytes(), peak);
  }
}

TEST(FullDisk, is_reported_before_the_log_cannot_be_written_and_ends_by_itself) {
  World w(31);
  ASSERT_TRUE(w.open());
  int notified = 0;
  w.log->on_writable([](void* context) { ++*static_cast<int*>(context); }, &notified);
  w.fs.set_capacity(w.fs.used_bytes() + 50 * kKiB);
  bool low_while_writable = false;
  while (w.append(1, 3000, 1000)) {
    w.drain();
    low_while_writable |= w.log->space() == Space::low && w.log->can_write(kBlockBytes);
  }
  EXPECT_TRUE(low_while_writable);
  EXPECT_EQ(w.log->space(), Space::low);
  EXPECT_FALSE(w.log->failed());
  w.save_hard_state({Term{8}, NodeId{2}});
  w.drain();
  EXPECT_FALSE(w.hard_state_pending) << "votes go on";
  EXPECT_FALSE(w.fs.exists("/wal/wal-00000003.seg.tmp")) << "the attempt was cleaned up";
  w.fs.set_capacity(UINT64_MAX);
  w.turn_for(3 * kSecond);
  EXPECT_EQ(w.log->space(), Space::ok);
  EXPECT_TRUE(w.append(1, 3000));
  w.drain();
  w.log.reset();
  ASSERT_TRUE(w.open());
  w.check_recovered(Index{0});
}

TEST(FullDisk, a_log_with_segments_starts_on_it) {
  World w(32);
  ASSERT_TRUE(w.open());
  w.append_and_drain(1, 100);
  w.log.reset();
  w.fs.set_capacity(w.fs.used_bytes());
  const auto opened = w.open();
  ASSERT_TRUE(opened) << opened.error().message;
  EXPECT_EQ(w.recovered.size(), 1U);
  w.append_and_drain(1, 100);
}

TEST(FullDisk, recycling_needs_no_space) {
  World w(33);
  ASSERT_TRUE(w.open());
  w.fs.set_capacity(w.fs.used_bytes());
  for (int i = 0; i < 200; ++i) {
    ASSERT_TRUE(w.append(1, 3000));
    w.drain();
    w.log->release_through(w.written.back().last_index);
  }
  EXPECT_GT(w.log->stats().segments_recycled, 3U);
}

TEST(FullDisk, a_new_log_says_so) {
  World w(34);
  w.fs.set_capacity(10 * kKiB);
  const auto opened = w.open();
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code, Errc::no_space);
  w.fs.set_capacity(UINT64_MAX);
  EXPECT_TRUE(w.open());
}

TEST(FailingDisk, a_failed_write_stops_the_log_and_is_not_repeated) {
  World w(41);
  w.options.depth = 2;
  ASSERT_TRUE(w.open());
  w.append_and_drain(1, 100);
  w.fs.inject({.kind = io::DiskOp::Kind::write, .path_part = "wal-00000001", .count = 1});
  ASSERT_TRUE(w.append(1, 100));
  ASSERT_TRUE(w.append(1, 100));
  w.drain();
  EXPECT_TRUE(w.log->failed());
  EXPECT_FALSE(w.log->can_write(kBlockBytes));
  const std::uint64_t acknowledged = static_cast<std::uint64_t>(
      std::count_if(w.written.begin(), w.written.end(), [](const Written& f) { return f.acknowledged; }));
  EXPECT_EQ(w.log->durable_lsn(), Lsn{acknowledged});
  EXPECT_TRUE(std::any_of(w.written.begin(), w.written.end(),
                          [](const Written& f) { return f.result == Errc::io_error; }));
  w.save_hard_state({Term{3}, NodeId{1}});
  w.drain();
  w.turn_for(kMillisecond);
  EXPECT_FALSE(w.hard_state_pending);
  EXPECT_EQ(w.hard_state_result, Errc::io_error);
  const std::uint64_t frames = w.log->stats().frames_written;
  w.turn_for(kSecond);
  EXPECT_EQ(w.log->stats().frames_written, frames);
  // Restart re-reads.
  w.crash(sim::CrashKind::process);
  ASSERT_TRUE(w.open());
  w.check_recovered(Index{0});
}

// A copy by cp shares blocks on some file systems: the log has its space, and the disk refuses it all the
// same.
TEST(FailingDisk, a_write_without_space_is_told_from_a_broken_device) {
  World w(45);
  ASSERT_TRUE(w.open());
  w.append_and_drain(1, 100);
  w.fs.inject({.kind = io::DiskOp::Kind::write, .path_part = "wal-00000001", .os_error = ENOSPC});
  ASSERT_TRUE(w.append(1, 100));
  w.drain();
  EXPECT_EQ(w.log->failure(), Errc::no_space);
  EXPECT_EQ(w.written.back().result, Errc::no_space);
  EXPECT_NE(remedy(w.log->failure()).find("free some space"), std::string_view::npos);
  EXPECT_NE(remedy(Errc::io_error).find("check the device"), std::string_view::npos);
}

TEST(FailingDisk, an_error_in_the_background_stops_the_log_too) {
  World w(42);
  ASSERT_TRUE(w.open());
  w.fs.inject({.kind = io::DiskOp::Kind::sync_data, .path_part = "wal-00000003"});
  while (w.append(1, 3000, 1000)) {
  }
  EXPECT_TRUE(w.log->failed());
}

TEST(FailingDisk, an_unreadable_segment_is_an_error_with_its_path) {
  World w(43);
  ASSERT_TRUE(w.open());
  w.append_and_drain(1, 100);
  w.log.reset();
  w.fs.inject({.kind = io::DiskOp::Kind::read, .path_part = "wal-00000001"});
  const auto opened = w.open();
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().code, Errc::io_error);
  EXPECT_NE(opened.error().message.find("wal-00000001.seg"), std::string::npos);
}

TEST(FailingDisk, a_stall_only_delays) {
  World w(44);
  ASSERT_TRUE(w.open());
  w.append_and_drain(1, 100);
  w.disk.stall_until(w.clock.now() + 2 * kSecond);
  ASSERT_TRUE(w.append(1, 100));
  w.clock.run_for(kSecond);
  EXPECT_FALSE(w.written.back().acknowledged);
  w.clock.run_for(2 * kSecond);
  EXPECT_TRUE(w.written.back().acknowledged);
}

}  // namespace
}  // namespace esc::wal
