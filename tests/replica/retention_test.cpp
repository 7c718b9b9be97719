// What retention deletes, on three members and on a single node, and by which clock.
#include <gtest/gtest.h>

#include "cluster_world.h"

namespace esc::replica::test {
namespace {

constexpr WallMs kHour = 3'600'000;

class RetentionWorld : public ::testing::Test {
 protected:
  explicit RetentionWorld(std::uint32_t nodes) : world(nodes, 7) {}
  void SetUp() override {
    for (const auto& node : world.nodes) node->options.retention_interval = 100 * kMillisecond;
    world.boot_all();
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
    ASSERT_NO_FATAL_FAILURE(create_partition(world, 16 * kKiB));
  }
  void limit(const Retention& retention) {
    for (const auto& node : world.nodes) node->group->find(kLogged)->set_retention(retention);
  }
  [[nodiscard]] WallMs now() { return world.leader()->loop->wall_ms(); }
  void append_at(WallMs timestamp, int count = 1) {
    for (int i = 0; i < count; ++i) {
      std::vector<std::byte> buffer(2256);
      wire::BatchBuilder builder(buffer, {});
      const std::vector<std::byte> value(2000, std::byte{7});
      ASSERT_TRUE(builder.append(timestamp, {}, wire::NullableBytes(ByteView(value))));
      ASSERT_TRUE(world.run_until([&] {
        ClusterNode* const leader = world.leader();
        return leader != nullptr &&
               leader->group->append_batch(*leader->group->find(kLogged), builder.finish()).has_value();
      }));
    }
  }
  [[nodiscard]] static store::PartitionState state_of(const ClusterNode& node) {
    store::PartitionState state;
    node.group->find(kLogged)->log().snapshot(state);
    return state;
  }
  [[nodiscard]] bool empty_everywhere(Offset end) {
    return std::ranges::all_of(world.nodes, [&](const auto& node) {
      const store::PartitionState state = state_of(*node);
      return state.log_start_offset == end && state.next_offset == end && state.segments.empty();
    });
  }
  [[nodiscard]] bool starts_everywhere_at(Offset start) {
    return std::ranges::all_of(world.nodes, [&](const auto& node) {
      return node->group->find(kLogged)->log_start_offset() == start;
    });
  }

  ClusterWorld world;
};

struct RetentionOfThree : RetentionWorld {
  RetentionOfThree() : RetentionWorld(3) {}
};

// Records are kept for seven days, and the producer has the clock of the nodes.
struct RetentionOfAWeek : RetentionWorld {
  using RetentionWorld::RetentionWorld;
  static constexpr WallMs kOneDay = 24 * kHour;

  void SetUp() override {
    ASSERT_NO_FATAL_FAILURE(RetentionWorld::SetUp());
    world.leader()->group->raise_level(kFeatureLevelMax);
    ASSERT_TRUE(world.run_until([&] { return world.leader()->group->level() == kFeatureLevelMax; }));
    limit({.ms = 7 * kOneDay, .bytes = -1});
  }
  void set_clock(WallMs by) {
    for (const auto& node : world.nodes) node->host_clock.wall_start_ms += by;
    world.run_for(200 * kMillisecond);
  }
  void restart(WallMs clock_moves_by) {
    for (const auto& node : world.nodes) {
      node->crash();
      node->host_clock.wall_start_ms += clock_moves_by;
    }
    world.boot_all();
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
    limit({.ms = 7 * kOneDay, .bytes = -1});
    world.run_for(50 * kMillisecond);  // no clock reading is in flight afterward
  }
  // Advances all clocks, including the monotonic ones, without the idle iterations.
  void pass(WallMs ms) {
    for (const auto& node : world.nodes) node->host_clock.offset += ms * kMillisecond;
    world.run_for(5 * kSecond);
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  }
  // Fills more than one segment, and waits for a checkpoint.
  void produce(WallMs age_ms = 0) {
    append_at(now() - age_ms, 10);
    world.run_for(5 * kSecond);
  }
  Partition& partition() { return *world.leader()->group->find(kLogged); }
  Offset start() { return partition().log_start_offset(); }
  // The first `records` stay although a producer confirms the clock, and go when they have really aged.
  void expect_kept_for_a_period(std::int64_t records) {
    produce();
    pass(kHour);
    EXPECT_EQ(start(), Offset(0));
    restart(6 * kOneDay);
    produce();
    pass(kHour);
    EXPECT_EQ(start(), Offset(0));
    restart(2 * kOneDay);
    produce();
    EXPECT_EQ(start(), Offset(0)) << "expiry pauses after the restart";
    pass(kHour);
    EXPECT_GE(start(), Offset(records));
  }
};

struct RetentionOfOne : RetentionOfAWeek {
  RetentionOfOne() : RetentionOfAWeek(1) {}
};

struct RetentionOfNodes : RetentionOfAWeek, ::testing::WithParamInterface<std::uint32_t> {
  RetentionOfNodes() : RetentionOfAWeek(GetParam()) {}
};
INSTANTIATE_TEST_SUITE_P(nodes, RetentionOfNodes, ::testing::Values(1u, 3u));

TEST_P(RetentionOfNodes, a_jump_across_a_restart_expires_no_producer_for_an_hour) {
  const auto is_duplicate = [&](std::int64_t producer) {
    const auto appended = append_record(*world.leader(), 100,
                                        {.producer_id = producer, .producer_epoch = 0, .base_sequence = 0});
    world.run_for(100 * kMillisecond);
    return appended.value().duplicate;
  };
  ASSERT_FALSE(is_duplicate(1));
  restart(30 * kOneDay);
  produce();
  ASSERT_FALSE(is_duplicate(2));
  EXPECT_TRUE(is_duplicate(1));
  restart(0);
  EXPECT_TRUE(is_duplicate(1)) << "the replay of the log expires no producer either";
  pass(kHour);
  ASSERT_FALSE(is_duplicate(3));
  EXPECT_FALSE(is_duplicate(1));
}

// At feature level 1, a checkpoint has no time, so a replica takes it from the WAL.
TEST_F(RetentionOfThree, a_jump_pauses_expiry_although_a_checkpoint_without_a_time_covers_all_entries) {
  ASSERT_NO_FATAL_FAILURE(append_at(now(), 20));
  world.run_for(5 * kSecond);
  for (const auto& node : world.nodes) {
    node->crash();
    node->host_clock.wall_start_ms += 48 * kHour;
  }
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  limit({.ms = 24 * kHour, .bytes = -1});
  world.run_for(5 * kSecond);
  EXPECT_TRUE(starts_everywhere_at(Offset(0)));
}

TEST_F(RetentionOfThree, a_second_restart_does_not_end_the_pause_without_a_saved_time) {
  ASSERT_NO_FATAL_FAILURE(append_at(now(), 20));
  world.run_for(5 * kSecond);
  for (const WallMs jump : {48 * kHour, WallMs{0}}) {
    for (int i = 0; i < 2; ++i) {  // an idle replica writes a checkpoint right after the first entry
      ASSERT_NO_FATAL_FAILURE(append_at(now()));
      world.run_for(30 * kMillisecond);
    }
    for (const auto& node : world.nodes) {
      node->crash();
      node->host_clock.wall_start_ms += jump;
    }
    world.boot_all();
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
    limit({.ms = 24 * kHour, .bytes = -1});
    world.run_for(5 * kSecond);
    EXPECT_TRUE(starts_everywhere_at(Offset(0))) << jump;
  }
}

TEST_F(RetentionOfThree, empties_a_quiet_partition_on_every_member_and_it_goes_on_at_its_end) {
  ASSERT_NO_FATAL_FAILURE(append_at(now(), 5));
  limit({.ms = 1000, .bytes = -1});
  ASSERT_TRUE(world.run_until([&] { return empty_everywhere(Offset(5)); }));
  limit({});
  ASSERT_NO_FATAL_FAILURE(append_at(now(), 3));
  world.run_for(3 * kSecond);
  for (const auto& node : world.nodes) node->crash();
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  ASSERT_NO_FATAL_FAILURE(append_at(now(), 1));
  world.run_for(3 * kSecond);
  for (const auto& node : world.nodes) {
    const store::PartitionState state = state_of(*node);
    EXPECT_EQ(state.log_start_offset, Offset(5)) << node->number;
    EXPECT_EQ(state.next_offset, Offset(9)) << node->number;
    ASSERT_EQ(state.segments.size(), 1u) << node->number;
    EXPECT_EQ(state.segments[0].base_offset, Offset(5)) << node->number;
  }
}

TEST_F(RetentionOfThree, deletes_records_without_a_time_by_the_time_of_their_entries_restarts_or_not) {
  ASSERT_NO_FATAL_FAILURE(append_at(wire::kNoTimestamp, 20));
  world.run_for(3 * kSecond);
  for (const auto& node : world.nodes) node->crash();
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  limit({.ms = 10'000, .bytes = -1});
  world.run_for(2 * kSecond);
  EXPECT_TRUE(starts_everywhere_at(Offset(0))) << "they are six seconds old";
  ASSERT_TRUE(world.run_until([&] { return empty_everywhere(Offset(20)); }));
}

struct RetentionOfLevel1 : RetentionWorld {
  RetentionOfLevel1() : RetentionWorld(3) {
    for (const auto& node : world.nodes) node->options.level_max = kFeatureLevelFirst;
  }
};

TEST_F(RetentionOfLevel1, gives_what_is_there_at_the_upgrade_one_more_period) {
  ASSERT_NO_FATAL_FAILURE(append_at(now() - kHour, 5));
  world.run_for(15 * kSecond);
  for (const auto& node : world.nodes) {
    node->crash();
    node->options.level_max = kFeatureLevelMax;
  }
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  limit({.ms = 10'000, .bytes = -1});
  world.run_for(8 * kSecond);
  EXPECT_TRUE(starts_everywhere_at(Offset(0)));
  ASSERT_TRUE(world.run_until([&] { return empty_everywhere(Offset(5)); }));
}

TEST_F(RetentionOfThree, keeps_what_is_fresh_when_the_leaders_clock_is_days_ahead_for_a_minute) {
  limit({.ms = 7 * 24 * kHour, .bytes = -1});
  ASSERT_NO_FATAL_FAILURE(append_at(now(), 30));
  world.run_for(3 * kSecond);
  ClusterNode& leader = *world.leader();
  leader.host_clock.wall_start_ms += 8 * 24 * kHour;
  world.run_for(60 * kSecond);
  leader.host_clock.wall_start_ms -= 8 * 24 * kHour;
  EXPECT_TRUE(starts_everywhere_at(Offset(0)));
}

TEST_F(RetentionOfThree, keeps_what_a_leader_with_a_slow_clock_stamps) {
  limit({.ms = 7 * 24 * kHour, .bytes = -1});
  ClusterNode& leader = *world.leader();
  const WallMs right = now();
  leader.group->find(kLogged)->set_log_append_time(true);
  for (const WallMs wrong : {-30 * 24 * kHour, 60 * 24 * kHour}) {
    leader.host_clock.wall_start_ms += wrong;
    world.run_for(200 * kMillisecond);
    const auto appended = append_record(leader, 2000);
    ASSERT_TRUE(appended.has_value());
    EXPECT_LT(std::abs(appended->append_time - right), 10'000) << "wrong by " << wrong;
  }
  ASSERT_NO_FATAL_FAILURE(append_at(1, 30));
  world.run_for(10 * kSecond);
  EXPECT_TRUE(starts_everywhere_at(Offset(0)));
}

TEST_F(RetentionOfThree, a_blank_member_learns_a_log_that_starts_within_a_segment) {
  ASSERT_NO_FATAL_FAILURE(append_at(now(), 100));
  world.run_for(2 * kSecond);
  ClusterNode& away = world.node(world.leader()->number % 3 + 1);
  world.replace_disk(away.number);
  for (int round = 0; round < 3; ++round) {
    ASSERT_NO_FATAL_FAILURE(append_at(now(), 100));
    world.run_for(2 * kSecond);
  }
  ASSERT_TRUE(world.leader()->group->propose_log_start(kLogged, Offset(300)).has_value());
  world.run_for(2 * kSecond);
  ASSERT_LT(state_of(*world.leader()).segments.front().base_offset, Offset(300));
  world.boot(away.number);
  ASSERT_TRUE(world.run_until(
      [&] { return world.whole() && away.group->commit_index() == world.leader()->group->commit_index(); },
      60 * kSecond));
  EXPECT_TRUE(starts_everywhere_at(Offset(300)));
}

TEST_F(RetentionOfOne, keeps_records_when_the_clock_of_the_first_start_is_set_forward) {
  produce();
  set_clock(30 * kOneDay);
  expect_kept_for_a_period(10);
}

TEST_F(RetentionOfOne, keeps_records_that_were_still_on_their_way_to_the_segment) {
  append_at(now(), 10);
  set_clock(30 * kOneDay);
  expect_kept_for_a_period(10);
}

TEST_F(RetentionOfOne, keeps_records_of_a_start_with_a_clock_that_is_behind_the_log) {
  restart(-30 * kOneDay);
  produce();
  set_clock(50 * kOneDay);
  expect_kept_for_a_period(10);
}

TEST_F(RetentionOfOne, keeps_records_of_1970_when_the_clock_is_corrected_between_two_starts) {
  const WallMs right = now();
  restart(kHour - right);
  produce();
  restart(right + 20 * kOneDay);
  expect_kept_for_a_period(10);
}

TEST_F(RetentionOfOne, keeps_records_of_1970_that_a_crash_left_in_the_write_ahead_log) {
  const WallMs right = now();
  restart(kHour - right);
  append_at(now(), 10);
  world.run_for(100 * kMillisecond);
  restart(right + 20 * kOneDay);
  expect_kept_for_a_period(10);
}

TEST_F(RetentionOfOne, a_small_step_postpones_deletion_only_by_its_length) {
  produce(5 * kOneDay);
  set_clock(60'000);
  pass(2 * kOneDay - 120'000);
  EXPECT_EQ(start(), Offset(0));
  pass(120'000);
  EXPECT_GT(start(), Offset(0));
}

TEST_P(RetentionOfNodes, a_step_ages_no_record_of_an_earlier_start) {
  produce();
  restart(60'000);
  set_clock(30 * kOneDay);
  expect_kept_for_a_period(10);
}

TEST_P(RetentionOfNodes, records_after_a_step_expire_on_time) {
  set_clock(900 * kOneDay);
  produce();
  pass(7 * kOneDay - kHour);
  EXPECT_EQ(start(), Offset(0));
  pass(2 * kHour);
  EXPECT_EQ(start(), Offset(10));
}

TEST_P(RetentionOfNodes, a_step_backward_ages_no_record_that_gets_its_timestamp_from_it) {
  set_clock(-30 * kOneDay);
  produce();
  set_clock(30 * kOneDay);
  expect_kept_for_a_period(10);
}

TEST_P(RetentionOfNodes, a_wrong_clock_at_a_start_deletes_nothing_if_it_is_corrected_within_an_hour) {
  produce();
  restart(30 * kOneDay);
  produce();
  restart(0);
  pass(kHour / 2);
  ASSERT_TRUE(world.leader()->group->expiry_pause());
  set_clock(-30 * kOneDay);
  EXPECT_FALSE(world.leader()->group->expiry_pause());
  pass(2 * kHour);
  EXPECT_EQ(start(), Offset(0));
}

TEST_P(RetentionOfNodes, a_short_restart_of_an_idle_node_pauses_nothing) {
  pass(3 * kOneDay);
  restart(60'000);
  world.run_for(kSecond);
  EXPECT_FALSE(world.leader()->group->expiry_pause());
}

TEST_P(RetentionOfNodes, old_timestamps_stay_for_a_day_after_the_append) {
  pass(8 * kOneDay);  // the active segment is no younger than the feature level
  produce(30 * kOneDay);
  restart(0);
  pass(23 * kHour);
  EXPECT_EQ(start(), Offset(0));
  ASSERT_TRUE(partition().due_deletion());
  EXPECT_LT(std::abs(partition().due_deletion()->at - now() - kHour), 60'000);
  pass(kHour);
  EXPECT_EQ(start(), Offset(10));
  EXPECT_FALSE(partition().due_deletion());
}

TEST_P(RetentionOfNodes, old_timestamps_stay_for_a_shorter_retention_but_do_not_delay_the_size_limit) {
  pass(8 * kOneDay);
  produce(30 * kOneDay);
  limit({.ms = kHour, .bytes = -1});
  pass(kHour - 60'000);
  EXPECT_EQ(start(), Offset(0));
  pass(60'000);
  EXPECT_EQ(start(), Offset(10));
  produce(30 * kOneDay);
  limit({.ms = kHour, .bytes = 0});
  world.run_for(kSecond);
  EXPECT_EQ(start(), Offset(20));
}

TEST_P(RetentionOfNodes, current_timestamps_cause_no_warning) {
  limit({.ms = kHour, .bytes = -1});
  produce(60'000);
  pass(kHour - 30'000);
  EXPECT_EQ(start(), Offset(0));
  EXPECT_FALSE(partition().due_deletion());
}

}  // namespace
}  // namespace esc::replica::test
