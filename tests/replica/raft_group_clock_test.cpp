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
  clock.hear(NodeId(2), kNow + 100, 0, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow) << "as long as it is near, this node's own clock is good enough";
  clock.read(kNow + 8 * kDay, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow + 100);
  EXPECT_GT(clock.ahead_ms(), 7 * kDay);
  clock.hear(NodeId(3), kNow + kDay, 0, kMinute);
  clock.read(kNow + kDay + 60'000, 2 * kMinute, kThree, NodeId(1));
  EXPECT_EQ(clock.time(2 * kMinute), kNow + 120'100)
      << "one of them may have gone since, with a clock that was wrong";
  clock.read(kNow + kDay + 90'000, 2 * kMinute + 30 * kSecond, kThree, NodeId(1));
  EXPECT_EQ(clock.time(2 * kMinute), kNow + kDay + 60'000) << "two of three have it";
  EXPECT_EQ(clock.ahead_ms(), 0);
}

TEST(RaftGroupClock, goes_back_when_a_majority_has_been_back_for_an_hour) {
  RaftGroupClock clock;
  for (const NodeId node : kThree) clock.hear(node, kNow + kDay, 0, 0);
  clock.read(kNow + kDay, 0, kThree, NodeId(1));
  for (const NodeId node : kThree) clock.hear(node, kNow, 0, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow + kDay);
  clock.read(kNow + 59 * 60'000, 59 * kMinute, kThree, NodeId(1));
  EXPECT_EQ(clock.time(59 * kMinute), kNow + kDay + 59 * 60'000);
  clock.read(kNow + kHourMs, 60 * kMinute, kThree, NodeId(1));
  EXPECT_EQ(clock.time(60 * kMinute), kNow + kHourMs);
  for (const NodeId node : kThree) clock.hear(node, 0, 0, 60 * kMinute);
  for (int hour = 1; hour < 5; ++hour) clock.read(0, hour * 60 * kMinute, kThree, NodeId(1));
  EXPECT_EQ(clock.time(60 * kMinute), kNow + kHourMs) << "nobody has been in 1970 since";
}

TEST(RaftGroupClock, alone_believes_a_jump_that_a_producer_confirms_or_that_lasts_for_an_hour) {
  RaftGroupClock clock;
  clock.read(kNow, 0, kAlone, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow) << "there is nothing else to go by";
  clock.read(kNow + kHourMs, kMinute, kAlone, NodeId(1));
  EXPECT_EQ(clock.time(kMinute), kNow + 60'000);
  clock.confirm(-1, kMinute);
  clock.confirm(kNow + 100 * kDay, kMinute);
  EXPECT_TRUE(clock.doubts()) << "that producer's clock is elsewhere, too";
  clock.confirm(kNow + kHourMs - 1000, kMinute);
  EXPECT_EQ(clock.time(kMinute), kNow + kHourMs);
  clock.read(kNow + 2 * kDay, 2 * kMinute, kAlone, NodeId(1));
  clock.read(kNow + 2 * kDay + 59 * 60'000, 61 * kMinute, kAlone, NodeId(1));
  EXPECT_TRUE(clock.doubts());
  clock.read(kNow + 2 * kDay + kHourMs, 62 * kMinute, kAlone, NodeId(1));
  EXPECT_EQ(clock.time(62 * kMinute), kNow + 2 * kDay + kHourMs);
}

TEST(RaftGroupClock, a_node_that_has_heard_of_nobody_yet_is_not_sure) {
  RaftGroupClock clock;
  clock.read(kNow + 9 * kDay, 0, std::array<NodeId, 0>(), NodeId(1));  // a blank disk knows no voters
  clock.read(kNow + 9 * kDay, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.known_time(0), 0) << "the next start would take it for the log's";
  clock.hear(NodeId(2), kNow, 0, 0);
  EXPECT_EQ(clock.known_time(0), 0) << "two clocks that differ are no majority";
  clock.hear(NodeId(3), kNow, 0, 0);
  clock.read(kNow + 9 * kDay, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow);
  EXPECT_EQ(clock.known_time(0), kNow);
}

TEST(RaftGroupClock, who_knows_no_time_goes_by_that_of_a_member_that_does) {
  RaftGroupClock clock;
  clock.read(kNow + kDay, 0, kThree, NodeId(1));
  clock.hear(NodeId(2), kNow - 600 * kDay, kNow, 0);  // its own clock is wrong, too
  clock.read(kNow + kDay, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.known_time(0), kNow);
  clock.hear(NodeId(2), kNow, kNow + 5 * kDay, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.known_time(0), kNow) << "who knows it does not ask";
}

TEST(RaftGroupClock, stays_where_it_is_while_two_of_three_clocks_differ_and_nobody_hears_the_third) {
  RaftGroupClock clock;
  for (const NodeId node : kThree) clock.hear(node, kNow, 0, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  clock.forget(NodeId(3));
  for (const WallMs wrong : {-600 * kDay, 600 * kDay}) {
    clock.hear(NodeId(2), kNow + wrong, 0, 0);
    for (int hour = 0; hour < 5; ++hour)
      clock.read(kNow + hour * kHourMs, hour * 60 * kMinute, kThree, NodeId(1));
    EXPECT_EQ(clock.time(0), kNow);
  }
}

TEST(RaftGroupClock, who_is_cut_off_believes_a_jump_only_with_a_producer) {
  RaftGroupClock clock;
  for (const NodeId node : kThree) clock.hear(node, kNow, 0, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  clock.forget(NodeId(2));
  clock.forget(NodeId(3));
  for (int hour = 0; hour < 5; ++hour)
    clock.read(kNow + 8 * kDay + hour * kHourMs, hour * 60 * kMinute, kThree, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow);
  clock.confirm(kNow + 8 * kDay, 0);  // of a leader whose followers are too old to tell
  EXPECT_EQ(clock.time(0), kNow + 8 * kDay);
}

// What is remembered by the old time in the first moments would be forgotten when the new one is believed.
TEST(RaftGroupClock, believes_the_first_majority_after_a_start_at_once) {
  RaftGroupClock clock;
  clock.begin(kNow - kDay, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow - kDay);
  clock.hear(NodeId(2), kNow - 1000, kNow - kDay, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow);
}

TEST(RaftGroupClock, what_is_heard_now_is_the_median_at_once) {
  RaftGroupClock clock;
  clock.read(kNow, 0, kAlone, NodeId(1));
  EXPECT_FALSE(clock.heard().has_value()) << "there is only this one";
  clock.hear(NodeId(2), kNow - 20, 0, 0);
  clock.hear(NodeId(3), kNow + kHourMs, 0, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.heard(), kNow) << "as long as it is near, this node's own clock is good enough";
  clock.read(kNow - 30 * kDay, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.heard(), kNow - 20);
  clock.read(kNow - 30 * kDay, 0, kAlone, NodeId(1));
  EXPECT_EQ(clock.heard(), kNow - 20) << "who has no vote has a clock";
  for (const NodeId node : {NodeId(2), NodeId(3)}) clock.hear(node, kNow + kDay, 0, 0);
  clock.read(kNow, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.heard(), kNow + kDay) << "nobody waits when two of three clocks were set";
  EXPECT_EQ(clock.time(0), kNow - 20) << "but what is forgotten waits";
}

TEST(RaftGroupClock, of_two_clocks_that_are_heard_the_one_is_right_that_goes_on_from_where_the_time_was) {
  for (const WallMs wrong : {-30 * kDay, -2 * kHourMs, 2 * kHourMs, 600 * kDay}) {
    RaftGroupClock clock;
    for (const NodeId node : kThree) clock.hear(node, kNow, 0, 0);
    clock.read(kNow, 0, kThree, NodeId(1));
    clock.forget(NodeId(3));
    clock.read(kNow + wrong, 0, kThree, NodeId(1));
    EXPECT_EQ(clock.heard(), kNow) << "its own is wrong: " << wrong;
    clock.hear(NodeId(2), kNow + wrong, 0, 0);
    clock.read(kNow, 0, kThree, NodeId(1));
    EXPECT_EQ(clock.heard(), kNow) << "the other one is: " << wrong;
    clock.forget(NodeId(2));
    clock.read(kNow + wrong, 0, kThree, NodeId(1));
    EXPECT_EQ(clock.heard(), kNow) << "its links may come back at once";

    RaftGroupClock later;
    later.begin(kNow - 60'000, 0);
    later.hear(NodeId(2), kNow, 0, 0);
    later.read(kNow + wrong, 0, kThree, NodeId(1));
    EXPECT_EQ(later.heard(), kNow) << "the log says where the time was";
  }
}

TEST(RaftGroupClock, a_blank_disk_with_a_wrong_clock_takes_the_first_word_for_right) {
  RaftGroupClock clock;
  clock.read(kNow + 9 * kDay, 0, std::array<NodeId, 0>(), NodeId(1));
  EXPECT_FALSE(clock.heard()) << "its own is no other one's";
  clock.hear(NodeId(2), kNow, kNow, 0);
  clock.read(kNow + 9 * kDay, 0, kThree, NodeId(1));
  EXPECT_EQ(clock.heard(), kNow);
}

TEST(RaftGroupClock, after_a_start_goes_by_the_newest_entry_of_the_log) {
  RaftGroupClock clock;
  clock.begin(kNow, 0);
  clock.read(kNow + 9000, 0, kAlone, NodeId(1));
  EXPECT_EQ(clock.time(0), kNow + 9000);
  RaftGroupClock late;
  late.begin(kNow, 0);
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
  EXPECT_EQ(world.leader()->group->stats().clock_differences, 0u) << "the clock keeps following the log time";
  world.nodes[0]->host_clock.wall_start_ms -= 2 * kDay;
  world.run_for(kSecond);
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
