// Nodes of two releases in one group: what the older one cannot read is never written for it, and never
// skipped.
#include "../../src/replica/log/readable.h"
#include "cluster_world.h"

namespace esc::replica::test {
namespace {

constexpr FeatureLevel kOld = kFeatureLevelMin;
constexpr FeatureLevel kNew = kFeatureLevelMax;
constexpr auto kKindToCome = static_cast<logfmt::EntryKind>(logfmt::kEntryKindMax + 1);

class Levels : public ::testing::Test {
 protected:
  void SetUp() override {
    world.boot_all();
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
    raise(kOld);
  }
  void raise(FeatureLevel level) {
    world.leader()->group->raise_level(level);
    ASSERT_TRUE(world.run_until([&] {
      return std::ranges::all_of(
          world.nodes, [&](const auto& node) { return !node->running() || node->group->level() == level; });
    }));
  }
  // Set back to the release before, or upgraded.
  void restart_as(ClusterNode& node, FeatureLevel level_max) {
    if (node.running()) node.crash();
    node.options.level_max = level_max;
  }
  [[nodiscard]] ClusterNode& follower() { return world.node(world.leader()->number == 1 ? 2 : 1); }
  [[nodiscard]] bool commits() {
    ClusterNode* const leader = world.wait_for_leader();
    return leader != nullptr && world.commit_one(*leader) == Errc::ok;
  }

  ClusterWorld world{3, 5};
};

TEST_F(Levels, a_new_log_gets_level_4_and_says_what_its_release_can_do) {
  for (const auto& node : world.nodes) {
    ASSERT_TRUE(world.run_until([&] { return node->group->level() == kOld; }));
    EXPECT_EQ(node->group->begun_at(), kFeatureLevelMax);
    for (const auto& other : world.nodes)
      EXPECT_EQ(node->group->level_max(other->options.node), kFeatureLevelMax);
  }
}

TEST_F(Levels, a_level_reaches_every_member_and_outlives_log_and_checkpoint) {
  raise(kNew);
  world.run_for(kSecond);  // checkpoints
  for (const auto& node : world.nodes) {
    ASSERT_GT(node->group->stats().checkpoints, 0u);
    node->crash();
  }
  world.boot_all();
  for (const auto& node : world.nodes) EXPECT_EQ(node->group->level(), kNew) << "before anybody speaks";
}

TEST_F(Levels, a_log_that_is_kept_whole_says_after_a_stop_who_began_it) {
  ClusterNode& node = follower();
  node.group->keep_whole_log(true);
  for (int i = 0; i < 3; ++i) ASSERT_TRUE(commits());
  world.run_for(kSecond);
  EXPECT_EQ(node.group->stats().checkpoints, 0u);
  node.group->begin_shutdown();
  ASSERT_TRUE(world.run_until([&] { return node.group->stopped(); })) << "it waits for no checkpoint";
  node.crash();
  world.boot(node.number);
  ASSERT_TRUE(world.run_until([&] { return node.group->commit_index() > Index(0); }));
  EXPECT_EQ(node.group->begun_at(), kFeatureLevelMax);
}

TEST_F(Levels, who_is_set_back_goes_on_as_long_as_the_level_is_4) {
  ClusterNode& node = follower();
  world.run_for(kSecond);
  restart_as(node, kOld);
  world.boot(node.number);
  ASSERT_TRUE(world.run_until([&] { return world.leader()->group->level_max(node.options.node) == kOld; }));
  EXPECT_TRUE(commits());
  const Index end = world.leader()->group->commit_index();
  EXPECT_TRUE(world.run_until([&] { return node.group->commit_index() >= end; }));
}

TEST_F(Levels, who_is_set_back_later_refuses_its_data_at_each_start_and_keeps_them) {
  ClusterNode& node = follower();
  raise(kNew);
  for (const Nanos until_checkpoint : {Nanos{0}, kSecond}) {  // it stands in the log, then in the checkpoint
    world.run_for(until_checkpoint);
    restart_as(node, kOld);
    for (int start = 0; start < 2; ++start) {
      const Status rejected = node.boot();
      ASSERT_FALSE(rejected.has_value());
      EXPECT_EQ(rejected.error().code, Errc::unsupported);
      EXPECT_NE(rejected.error().message.find("start the newer release"), std::string::npos)
          << rejected.error().message;
      EXPECT_EQ(node.damage, "") << "it would be put aside";
    }
    restart_as(node, kNew);
    world.boot(node.number);
    EXPECT_TRUE(commits());
    ASSERT_TRUE(world.run_until([&] { return world.whole(); }));
  }
}

TEST_F(Levels, who_missed_the_upgrade_gets_no_link_until_it_can_follow) {
  ClusterNode& node = follower();
  node.crash();
  raise(kNew);
  restart_as(node, kOld);
  world.boot(node.number);
  world.run_for(3 * kSecond);
  EXPECT_FALSE(world.leader()->group->linked(node.options.node));
  EXPECT_EQ(node.group->leader(), NodeId(0));
  EXPECT_EQ(node.failure, "");
  restart_as(node, kNew);
  world.boot(node.number);
  EXPECT_TRUE(world.run_until([&] { return node.group->level() == kNew; }));
}

// Nobody has asked what it can do; the broker does.
TEST_F(Levels, who_meets_a_level_to_come_stops_and_says_why) {
  ClusterNode& node = follower();
  restart_as(node, kOld);
  world.boot(node.number);
  ASSERT_TRUE(commits());  // a new entry ends the leader's probing
  const auto follows = [&] { return node.group->commit_index() == world.leader()->group->commit_index(); };
  ASSERT_TRUE(world.run_until(follows));
  world.leader()->group->raise_level(kNew);
  ASSERT_TRUE(world.run_until([&] { return !node.failure.empty(); }));
  EXPECT_NE(node.failure.find("start the newer release"), std::string::npos) << node.failure;
  ASSERT_TRUE(world.run_until([&] { return !world.leader()->group->linked(node.options.node); }));
  EXPECT_TRUE(commits());
  restart_as(node, kNew);
  world.boot(node.number);
  EXPECT_TRUE(world.run_until([&] { return node.group->level() == kNew; }));
}

TEST_F(Levels, an_entry_of_a_kind_to_come_is_not_proposed) {
  const std::byte body[8] = {};
  const auto rejected = world.leader()->group->append_command(kKindToCome, PartitionId(0), body);
  ASSERT_FALSE(rejected.has_value());
  EXPECT_EQ(rejected.error(), Errc::unsupported);
  EXPECT_TRUE(commits());
}

TEST(Readable, is_what_a_level_has) {
  const auto entry = [](logfmt::EntryKind kind) {
    return logfmt::EntryView{.header = {.kind = kind, .index = 7}, .body = {}};
  };
  EXPECT_TRUE(readable(entry(logfmt::EntryKind::sequence), kFeatureLevelFirst));
  EXPECT_FALSE(readable(entry(logfmt::EntryKind::level), kFeatureLevelFirst));
  EXPECT_TRUE(readable(entry(logfmt::EntryKind::level), kNew));
  EXPECT_FALSE(readable(entry(kKindToCome), kFeatureLevelMax));
  const std::string why = rejection_of(entry(kKindToCome), RaftGroupId(4), kFeatureLevelMax);
  EXPECT_NE(why.find("entry 7 of Raft group 4"), std::string::npos) << why;
  EXPECT_NE(why.find("start the newer release"), std::string::npos) << why;
}

}  // namespace
}  // namespace esc::replica::test
