#include "../../src/replica/raft_group_clock.h"

#include <gtest/gtest.h>

#include <array>

#include "cluster_world.h"
#include "esc/dedup/id.h"

namespace esc::replica::test {
namespace {

constexpr WallMs kNow = 1'766'000'000'000;
constexpr WallMs kDay = 86'400'000;
constexpr WallMs kHourMs = 3'600'000;
constexpr Nanos kMinute = 60 * kSecond;
constexpr std::array kAlone = {NodeId(1)};
constexpr std::array kThree = {NodeId(1), NodeId(2), NodeId(3)};

TEST(RaftGroupClock, goes_by_what_a_majority_has_reached) {
  RaftGroupClock clock;
  clock.hear(NodeId(2), {kNow + 100}, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow) << "as long as it is near, this node's own clock is good enough";
  clock.read(kNow + 8 * kDay, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow + 100);
  EXPECT_GT(clock.ahead_ms(), 7 * kDay);
}

// Three clocks that exchange their reports before each reading.
struct ThreeClocks {
  // The monotonic time advances to `at`, and all wall clocks are wrong by `error_ms`.
  void read(Nanos at, WallMs error_ms, std::size_t nodes = 3) {
    now = at;
    const WallMs wall_ms = kNow + error_ms + now / kMillisecond;
    for (int round = 0; round < 2; ++round) {
      for (std::size_t to = 0; to < nodes; ++to) {
        for (std::size_t from = 0; from < nodes; ++from) {
          if (from != to) clocks[to].hear(kThree[from], clocks[from].report(wall_ms, now), now);
        }
        clocks[to].read(wall_ms, now, kThree, kThree[to]);
      }
    }
  }
  void restart(std::size_t node) {
    const SavedClock saved = clocks[node].save(now);
    (clocks[node] = {}).begin(saved, now);
  }
  void restart_all() {
    for (std::size_t node = 0; node < clocks.size(); ++node) restart(node);
  }
  // Returns how far each node's expiry time is ahead of the true time.
  [[nodiscard]] std::array<WallMs, 3> errors() const {
    std::array<WallMs, 3> all{};
    std::ranges::transform(clocks, all.begin(), [this](const RaftGroupClock& clock) {
      return clock.expiry_time(now) - kNow - now / kMillisecond;
    });
    return all;
  }

  std::array<RaftGroupClock, 3> clocks;
  Nanos now = 0;
};
constexpr std::array<WallMs, 3> kRight{};

TEST(RaftGroupClock, a_step_of_all_clocks_ages_nothing_even_after_restarts) {
  ThreeClocks three;
  three.read(0, 0);
  for (int hour = 1; hour < 50; ++hour) {
    if (hour % 5 == 0) three.restart(static_cast<std::size_t>(hour % 3));
    if (hour % 7 == 0) three.restart_all();
    three.read(hour * 60 * kMinute, 30 * kDay);
    // A restarted clock resumes from the time at which it was saved, an hour earlier.
    ASSERT_EQ(three.errors(), kRight) << hour;
    ASSERT_FALSE(three.clocks[0].pause(three.now)) << hour;
  }
  EXPECT_EQ(three.clocks[0].steps_ms(), 30 * kDay);
  three.read(three.now, 0);
  EXPECT_EQ(three.errors(), kRight);
  EXPECT_EQ(three.clocks[0].steps_ms(), 0);
}

TEST(RaftGroupClock, a_node_that_missed_a_step_learns_it_from_the_others) {
  for (const bool others_restart : {false, true}) {
    ThreeClocks three;
    three.read(0, 0);
    three.restart(2);
    for (RaftGroupClock& clock : three.clocks) clock.forget(NodeId(3));
    three.read(kMinute, 30 * kDay, 2);
    if (others_restart) three.restart_all();
    three.read(2 * kMinute, 30 * kDay);
    three.read(200 * kMinute, 30 * kDay);
    EXPECT_EQ(three.errors(), kRight) << others_restart;
  }
}

TEST(RaftGroupClock, two_restarted_nodes_take_back_a_downtime_when_the_third_saw_a_step) {
  ThreeClocks three;
  three.read(0, 0);
  three.restart(0);
  three.restart(1);
  three.read(kMinute, 30 * kDay, 2);
  ASSERT_TRUE(three.clocks[0].pause(three.now));
  three.read(2 * kMinute, 30 * kDay);
  three.read(200 * kMinute, 30 * kDay);
  EXPECT_EQ(three.errors(), kRight);
}

TEST(RaftGroupClock, a_jump_across_a_restart_pauses_expiry_for_an_hour_after_each_start) {
  ThreeClocks three;
  three.read(0, 0);
  for (const Nanos start : {Nanos{0}, 59 * kMinute}) {
    three.restart_all();
    three.read(start, 30 * kDay);
    three.read(start + 59 * kMinute, 30 * kDay);
    EXPECT_EQ(three.errors(), kRight);
    EXPECT_EQ(three.clocks[1].time(three.now), kNow + 30 * kDay + three.now / kMillisecond);
    ASSERT_TRUE(three.clocks[1].pause(three.now));
    EXPECT_EQ(three.clocks[1].pause(three.now)->jump_ms, 30 * kDay);
    EXPECT_EQ(three.clocks[1].pause(three.now)->remaining_ms, 60'000);
  }
  ThreeClocks corrected = three;
  corrected.read(three.now, 0);
  EXPECT_FALSE(corrected.clocks[1].pause(three.now));
  corrected.read(three.now + 5 * kMinute, 0);
  EXPECT_EQ(corrected.errors(), kRight);
  three.read(three.now + kMinute, 30 * kDay);
  EXPECT_EQ(three.errors(), (std::array{30 * kDay, 30 * kDay, 30 * kDay}));
}

TEST(RaftGroupClock, two_clocks_that_keep_differing_after_a_restart_follow_no_step_either) {
  RaftGroupClock clock;
  clock.begin({kNow, kNow - 1000}, 0);
  for (const int minute : {0, 1, 2, 200}) {
    const WallMs time = kNow + 60'000 * (minute + 1) + (minute > 1 ? 30 * kDay : 0);
    clock.hear(NodeId(2), {time + kHourMs}, minute * kMinute);
    clock.read(time, minute * kMinute, kThree, NodeId(1));
  }
  EXPECT_EQ(clock.expiry_time(0), kNow + 60'000);
}

TEST(RaftGroupClock, a_suspended_node_catches_up_with_the_log_time_of_the_others) {
  RaftGroupClock clock;
  for (const WallMs suspended_ms : {WallMs{0}, kDay}) {
    const WallMs time = kNow + suspended_ms;
    for (const NodeId node : {NodeId(2), NodeId(3)}) clock.hear(node, {time, {time, time}, true}, 0);
    clock.read(time, 0, kThree, NodeId(1));
    EXPECT_EQ(clock.time(0), time);
  }
}

TEST(RaftGroupClock, goes_back_when_a_majority_has_been_back_for_an_hour) {
  RaftGroupClock clock;
  for (const NodeId node : kThree) clock.hear(node, {kNow + kDay}, 0);
  clock.read(kNow + kDay, 0, kThree, NodeId(1));
  for (const NodeId node : kThree) clock.hear(node, {kNow}, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow + kDay);
  clock.read(kNow + 59 * 60'000, 59 * kMinute, kThree, NodeId(1));
  EXPECT_EQ(clock.time(59 * kMinute), kNow + kDay + 59 * 60'000);
  clock.read(kNow + kHourMs, 60 * kMinute, kThree, NodeId(1));
  EXPECT_EQ(clock.time(60 * kMinute), kNow + kHourMs);
  for (const NodeId node : kThree) clock.hear(node, {0}, 60 * kMinute);
  for (int hour = 1; hour < 5; ++hour) clock.read(0, hour * 60 * kMinute, kThree, NodeId(1));
  EXPECT_EQ(clock.time(60 * kMinute), kNow + kHourMs) << "nobody has been in 1970 since";
}

TEST(RaftGroupClock, alone_adds_the_downtime_that_a_producer_confirms_but_no_later_step) {
  RaftGroupClock clock;
  clock.begin({kNow}, 0);
  clock.read(kNow + 60'000, 0, kAlone, NodeId(1));
  clock.read(kNow + 60'000 + 30 * kDay, 0, kAlone, NodeId(1));
  clock.confirm(-1, 0);
  clock.confirm(kNow + 100 * kDay, 0);
  EXPECT_EQ(clock.time(0), kNow) << "that producer's clock is elsewhere";
  RaftGroupClock unconfirmed = clock;
  clock.confirm(kNow + 59'000 + 30 * kDay, 0);
  EXPECT_EQ(clock.expiry_time(0), kNow + 60'000);
  EXPECT_EQ(clock.with_downtime(kNow), kNow + 60'000) << "a batch that was appended before the confirmation";
  EXPECT_EQ(clock.with_downtime(kNow + 60'000), kNow + 60'000);
  unconfirmed.read(kNow + 60'000 + 30 * kDay + kHourMs, 60 * kMinute, kAlone, NodeId(1));
  EXPECT_EQ(unconfirmed.time(0), kNow + 60'000);
}

TEST(RaftGroupClock, a_node_that_has_heard_of_nobody_yet_is_not_sure) {
  RaftGroupClock clock;
  clock.read(kNow + 9 * kDay, 0, std::array<NodeId, 0>(), NodeId(1));  // a blank disk knows no voters
  clock.read(kNow + 9 * kDay, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.save(0).log_ms, 0) << "the next start would take it for the log's";
  clock.hear(NodeId(2), {kNow}, 0);
  EXPECT_EQ(clock.save(0).log_ms, 0) << "two clocks that differ are no majority";
  clock.hear(NodeId(3), {kNow}, 0);
  clock.read(kNow + 9 * kDay, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow);
  EXPECT_EQ(clock.save(0).log_ms, kNow);
}

TEST(RaftGroupClock, who_knows_no_time_goes_by_that_of_a_member_that_does) {
  RaftGroupClock clock;
  clock.read(kNow + kDay, 0, kThree, NodeId(1));
  clock.hear(NodeId(2), {kNow - 600 * kDay, {kNow}}, 0);  // its own clock is wrong, too
  clock.read(kNow + kDay, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.save(0).log_ms, kNow);
  clock.hear(NodeId(2), {kNow, {kNow + 5 * kDay}}, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.save(0).log_ms, kNow) << "who knows it does not ask";
}

TEST(RaftGroupClock, stays_where_it_is_while_two_of_three_clocks_differ_and_nobody_hears_the_third) {
  RaftGroupClock clock;
  for (const NodeId node : kThree) clock.hear(node, {kNow}, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  clock.forget(NodeId(3));
  for (const WallMs wrong : {-600 * kDay, 600 * kDay}) {
    clock.hear(NodeId(2), {kNow + wrong}, 0);
    for (int hour = 0; hour < 5; ++hour)
      clock.read(kNow + hour * kHourMs, hour * 60 * kMinute, kThree, NodeId(1));
    EXPECT_EQ(clock.time(0), kNow);
  }
}

TEST(RaftGroupClock, a_node_that_is_cut_off_follows_no_step) {
  RaftGroupClock clock;
  for (const NodeId node : kThree) clock.hear(node, {kNow}, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  clock.forget(NodeId(2));
  clock.forget(NodeId(3));
  for (int hour = 0; hour < 5; ++hour)
    clock.read(kNow + 8 * kDay + hour * kHourMs, hour * 60 * kMinute, kThree, NodeId(1));
  clock.confirm(kNow + 8 * kDay, 0);
  EXPECT_EQ(clock.time(0), kNow);
}

// What is remembered by the old time in the first moments would be forgotten when the new one is believed.
TEST(RaftGroupClock, believes_the_first_majority_after_a_start_at_once) {
  RaftGroupClock clock;
  clock.begin({kNow - kDay}, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow - kDay);
  clock.hear(NodeId(2), {kNow - 1000, {kNow - kDay}}, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow);
}

TEST(RaftGroupClock, what_is_heard_now_is_the_median_at_once) {
  RaftGroupClock clock;
  clock.read(kNow, 0, kAlone, NodeId(1));
  EXPECT_FALSE(clock.heard().has_value()) << "there is only this one";
  clock.hear(NodeId(2), {kNow - 20}, 0);
  clock.hear(NodeId(3), {kNow + kHourMs}, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.heard(), kNow) << "as long as it is near, this node's own clock is good enough";
  clock.read(kNow - 30 * kDay, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.heard(), kNow - 20);
  clock.read(kNow - 30 * kDay, 0, kAlone, NodeId(1));
  EXPECT_EQ(clock.heard(), kNow - 20) << "who has no vote has a clock";
  for (const NodeId node : {NodeId(2), NodeId(3)}) clock.hear(node, {kNow + kDay}, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.heard(), kNow + kDay) << "nobody waits when two of three clocks were set";
  EXPECT_EQ(clock.time(0), kNow - 20) << "but what is forgotten waits";
}

TEST(RaftGroupClock, of_two_clocks_that_are_heard_the_one_is_right_that_goes_on_from_where_the_time_was) {
  for (const WallMs wrong : {-30 * kDay, -2 * kHourMs, 2 * kHourMs, 600 * kDay}) {
    RaftGroupClock clock;
    for (const NodeId node : kThree) clock.hear(node, {kNow}, 0);
    clock.read(kNow, 0, kThree, NodeId(1));
    clock.forget(NodeId(3));
    clock.read(kNow + wrong, 0, kThree, NodeId(1));
    EXPECT_EQ(clock.heard(), kNow) << "its own is wrong: " << wrong;
    clock.hear(NodeId(2), {kNow + wrong}, 0);
    clock.read(kNow, 0, kThree, NodeId(1));
    EXPECT_EQ(clock.heard(), kNow) << "the other one is: " << wrong;
    clock.forget(NodeId(2));
    clock.read(kNow + wrong, 0, kThree, NodeId(1));
    EXPECT_EQ(clock.heard(), kNow) << "its links may come back at once";

    RaftGroupClock later;
    later.begin({kNow - 60'000}, 0);
    later.hear(NodeId(2), {kNow}, 0);
    later.read(kNow + wrong, 0, kThree, NodeId(1));
    EXPECT_EQ(later.heard(), kNow) << "the log says where the time was";
  }
}

TEST(RaftGroupClock, a_blank_disk_with_a_wrong_clock_takes_the_first_word_for_right) {
  RaftGroupClock clock;
  clock.read(kNow + 9 * kDay, 0, std::array<NodeId, 0>(), NodeId(1));
  EXPECT_FALSE(clock.heard()) << "its own is no other one's";
  clock.hear(NodeId(2), {kNow, {kNow}}, 0);
  clock.read(kNow + 9 * kDay, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.heard(), kNow);
}

TEST(RaftGroupClock, after_a_start_goes_by_the_newest_entry_of_the_log) {
  RaftGroupClock clock;
  clock.begin({kNow}, 0);
  clock.read(kNow + 9000, 0, kAlone, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow + 9000);
  RaftGroupClock late;
  late.begin({kNow}, 0);
  late.read(kNow + 3 * kDay, 0, kAlone, NodeId(1));
  EXPECT_EQ(late.time(0), kNow);
}

TEST(WrongClock, a_node_alone_that_was_off_is_no_news_and_one_whose_clock_jumps_is) {
  ClusterWorld world(1, 3);
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  ASSERT_NO_FATAL_FAILURE(create_partition(world));
  world.nodes[0]->crash();
  world.nodes[0]->host_clock.wall_start_ms += kDay;
  world.boot(1);
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  world.run_for(kSecond);
  EXPECT_EQ(world.leader()->group->stats().clock_differences, 0u);
  world.nodes[0]->host_clock.wall_start_ms += kDay;
  world.run_for(kSecond);
  EXPECT_EQ(world.leader()->group->stats().clock_differences, 1u);
}

TEST(WrongClock, a_member_that_was_off_is_no_news) {
  ClusterWorld world(3, 3);
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  ASSERT_NO_FATAL_FAILURE(create_partition(world));
  for (const auto& node : world.nodes) node->crash();
  for (const auto& node : world.nodes) node->host_clock.wall_start_ms += kDay;
  world.boot(1);
  world.run_for(10 * kSecond);  // nobody else is there
  EXPECT_EQ(world.node(1).group->stats().clock_differences, 0u);
  world.boot(2);
  world.boot(3);
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  world.run_for(kSecond);
  for (const auto& node : world.nodes) EXPECT_EQ(node->group->stats().clock_differences, 0u);
}

TEST(WrongClock, a_new_raft_group_compares_the_clocks_before_its_bootstrap) {
  // The delay varies the time until the next periodic comparison.
  for (Nanos delay = 0; delay < 200 * kMillisecond; delay += 20 * kMillisecond) {
    ClusterWorld world(3, 3);
    const raft::Configuration members = world.node(1).options.members;
    for (const auto& node : world.nodes) node->options.members = {};
    world.node(1).host_clock.wall_start_ms -= 30 * kDay;
    world.boot_all();
    world.run_for(kSecond + delay);
    for (const auto& node : world.nodes) node->group->set_initial_voters(members);
    ASSERT_TRUE(world.run_until([&] { return !world.node(1).members().voters.empty(); }));
    EXPECT_EQ(world.node(1).group->stats().clock_differences, 1u) << delay;
    EXPECT_EQ(world.node(2).group->stats().clock_differences, 0u) << delay;
  }
}

TEST(WrongClock, a_new_replica_reports_no_time_until_it_knows_that_of_its_raft_group) {
  ClusterWorld world(3, 3);
  ClusterNode& wrong = world.node(1);
  wrong.host_clock.wall_start_ms -= 30 * kDay;
  world.boot(1);
  world.run_for(kSecond);
  world.boot(2);
  world.run_for(kSecond);
  EXPECT_TRUE(wrong.reported_clocks.empty());
  world.boot(3);
  world.run_for(2 * kSecond);
  ASSERT_FALSE(wrong.reported_clocks.empty());
  for (const std::optional<WallMs>& offset : wrong.reported_clocks)
    EXPECT_GT(offset, wrong.host_clock.wall_start_ms + 29 * kDay);
}

// A leader whose clock is ten years ahead for a while.
TEST(WrongClock, an_event_id_is_a_duplicate_while_the_clock_is_wrong_and_after_it) {
  ClusterWorld world(3, 2);
  world.boot_all();
  ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  ASSERT_NO_FATAL_FAILURE(create_partition(world));
  const auto send = [&] {
    ClusterNode& leader = *world.wait_for_leader();
    std::vector<std::byte> buffer(512);
    wire::BatchBuilder builder(buffer, {});
    EXPECT_TRUE(builder.append(1, {}, wire::NullableBytes(as_bytes("event"))));
    const std::array ids = {dedup::Id{1, 2}};
    const auto appended = leader.group->append_batch(*leader.group->find(kLogged), builder.finish(),
                                                     {.ids = ids, .limits = {.window_ms = 60'000}});
    EXPECT_TRUE(appended.has_value());
    world.run_for(kSecond);
    return appended ? appended->duplicate : false;
  };
  EXPECT_FALSE(send());
  world.leader()->host_clock.wall_start_ms += 3650 * kDay;
  world.run_for(kSecond);
  EXPECT_TRUE(send());
  EXPECT_EQ(world.leader()->group->stats().clock_differences, 1u);
  world.leader()->host_clock.wall_start_ms -= 3650 * kDay;
  EXPECT_TRUE(send());
  world.run_for(60 * kSecond);
  EXPECT_FALSE(send()) << "the window has passed";
}

}  // namespace
}  // namespace esc::replica::test
