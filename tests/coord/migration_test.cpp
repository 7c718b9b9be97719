// Groups that change their protocol while their members live.
#include "classic_client.h"

namespace esc::coord::test {
namespace {

struct Migration : testing::Test {
  void calm() {
    for (int round = 0; round < 20; ++round) {
      world.now += 100 * kMillisecond;
      for (Classic* each : classic) (void)world.beat(*each);
      for (Consumer* each : consumers) (void)world.beat(*each);
    }
  }
  [[nodiscard]] std::vector<std::int32_t> all_owned() const {
    std::vector<std::int32_t> all;
    for (const Classic* each : classic) all.insert(all.end(), each->owned.begin(), each->owned.end());
    for (const Consumer* each : consumers) {
      for (const TopicPartition& partition : each->owned) all.push_back(partition.index);
    }
    std::ranges::sort(all);
    return all;
  }

  MixedWorld world;
  std::vector<Classic*> classic;
  std::vector<Consumer*> consumers;
  const std::vector<std::int32_t> everything = {0, 1, 2, 3};
};

TEST_F(Migration, a_classic_group_takes_in_a_member_of_the_newer_protocol) {
  Classic old;
  classic = {&old};
  EXPECT_EQ(world.rejoin(old), ErrorCode::none);
  EXPECT_EQ(old.owned, everything);
  EXPECT_FALSE(world.coordinator.describe("g").assigned_here);
  Consumer young{.id = "young"};
  consumers = {&young};
  EXPECT_EQ(world.beat(young), ErrorCode::none);
  EXPECT_TRUE(world.coordinator.describe("g").assigned_here);
  EXPECT_EQ(world.owned(young), "") << "the classic member still has them";
  calm();
  EXPECT_EQ(old.owned.size(), 2U);
  EXPECT_EQ(young.owned.size(), 2U);
  EXPECT_EQ(all_owned(), everything);
  EXPECT_EQ(world.phase("g"), Phase::stable);
}

TEST_F(Migration, a_member_that_says_what_it_owns_keeps_the_rest_while_it_gives_up_some) {
  Classic old{.cooperative = true};
  classic = {&old};
  EXPECT_EQ(world.rejoin(old), ErrorCode::none);
  Consumer young{.id = "young"};
  consumers = {&young};
  EXPECT_EQ(world.beat(young), ErrorCode::none);
  EXPECT_EQ(world.heartbeat("g", old.id, old.generation), ErrorCode::rebalance_in_progress);
  EXPECT_EQ(world.rejoin(old), ErrorCode::none);
  EXPECT_EQ(old.owned.size(), 2U);
  EXPECT_EQ(world.beat(young), ErrorCode::none);
  EXPECT_EQ(world.owned(young), "") << "given up, but not said yet";
  calm();
  EXPECT_EQ(all_owned(), everything);
}

TEST_F(Migration, classic_members_join_and_leave_a_group_of_the_newer_protocol) {
  Consumer young{.id = "young"};
  consumers = {&young};
  calm();
  Classic old;
  classic = {&old};
  calm();
  EXPECT_EQ(old.owned.size(), 2U);
  EXPECT_EQ(all_owned(), everything);
  EXPECT_EQ(world.leave("g", old.id), ErrorCode::none);
  classic.clear();
  calm();
  EXPECT_EQ(all_owned(), everything);
  EXPECT_EQ(world.leave("g", "young"), ErrorCode::none) << "an administrator removes members of either kind";
  EXPECT_EQ(world.phase("g"), Phase::empty);
}

TEST_F(Migration, the_last_member_of_the_newer_protocol_leaves_a_classic_group_behind) {
  Classic one;
  Classic two;
  Consumer young{.id = "young"};
  classic = {&one, &two};
  consumers = {&young};
  calm();
  EXPECT_EQ(all_owned(), everything);
  EXPECT_EQ(world.leave_for(young, -1), ErrorCode::none);
  consumers.clear();
  EXPECT_FALSE(world.coordinator.describe("g").assigned_here);
  calm();
  EXPECT_EQ(all_owned(), everything);
  EXPECT_EQ(world.phase("g"), Phase::stable);
  const StoredGroup* stored = world.coordinator.state().find("g");
  EXPECT_FALSE(stored->assigned_here);
  EXPECT_EQ(stored->members.size(), 2U);
}

TEST_F(Migration, offsets_survive_both_ways) {
  Classic old;
  classic = {&old};
  EXPECT_EQ(world.rejoin(old), ErrorCode::none);
  EXPECT_EQ(world.code(world.commit("g", old.generation, old.id, {{1, 11}}, "orders")), ErrorCode::none);
  Consumer young{.id = "young"};
  consumers = {&young};
  calm();
  EXPECT_EQ(world.offset("g", 1, "orders"), 11);
  EXPECT_EQ(world.code(world.commit("g", old.generation, old.id, {{2, 22}}, "orders")), ErrorCode::none);
  EXPECT_EQ(world.code(world.commit("g", old.generation + 1, old.id, {{2, 23}}, "orders")),
            ErrorCode::illegal_generation);
  EXPECT_EQ(world.leave_for(young, -1), ErrorCode::none);
  EXPECT_EQ(world.offset("g", 1, "orders"), 11);
  EXPECT_EQ(world.offset("g", 2, "orders"), 22);
}

TEST_F(Migration, an_empty_group_is_of_the_kind_that_the_next_member_asks_for) {
  Consumer young{.id = "young"};
  world.calm({&young});
  EXPECT_EQ(world.leave_for(young, -1), ErrorCode::none);
  Classic old;
  EXPECT_EQ(world.rejoin(old), ErrorCode::none);
  EXPECT_FALSE(world.coordinator.describe("g").assigned_here);
  EXPECT_EQ(old.owned, everything);
  EXPECT_EQ(world.leave("g", old.id), ErrorCode::none);
  Consumer again{.id = "again"};
  EXPECT_EQ(world.beat(again), ErrorCode::none);
  EXPECT_TRUE(world.coordinator.describe("g").assigned_here);
  EXPECT_EQ(again.owned.size(), 4U);
}

TEST_F(Migration, a_group_whose_members_are_no_consumers_stays_as_it_is) {
  for (const JoinOptions& other : {JoinOptions{.version = 3, .type = "connect"},
                                   JoinOptions{.version = 3, .protocols = {{"range", "no subscription"}}}}) {
    MixedWorld strange;
    EXPECT_EQ(strange.code(strange.join("g", other)), ErrorCode::none);
    Consumer young{.id = "young"};
    EXPECT_EQ(strange.beat(young), ErrorCode::inconsistent_group_protocol);
    EXPECT_FALSE(strange.coordinator.describe("g").assigned_here);
  }
}

TEST_F(Migration, a_classic_member_lists_at_most_64_protocols_in_both_group_types) {
  Consumer young{.id = "young"};
  ASSERT_EQ(world.beat(young), ErrorCode::none);
  for (const char* group : {"g", "classic"}) {
    JoinOptions options{.version = 3, .protocols = {}};
    options.protocols.assign(65, {"range", subscription("orders", {})});
    EXPECT_EQ(world.code(world.join(group, options)), ErrorCode::inconsistent_group_protocol);
    options.protocols.pop_back();
    EXPECT_EQ(world.code(world.join(group, options)), ErrorCode::none);
  }
}

TEST_F(Migration, user_data_of_a_custom_assignor_prevents_the_conversion) {
  const auto convert = [](const char* assignor, const std::string& assigned) {
    MixedWorld own;
    const Token joined = own.join("g", {.version = 3, .protocols = {{assignor, subscription("orders", {})}}});
    const std::string id = own.answer(joined).member_id;
    EXPECT_EQ(own.code(own.sync("g", id, own.answer(joined).generation, {{id, assigned}})), ErrorCode::none);
    Consumer young{.id = "young"};
    const ErrorCode code = own.beat(young);
    EXPECT_EQ(own.coordinator.describe("g").assigned_here, code == ErrorCode::none);
    return code;
  };
  const std::string plain = assignment("orders", everything);
  std::string with_data = plain.substr(0, plain.size() - 4);
  put(with_data, std::int32_t{5});
  with_data += "tasks";
  EXPECT_EQ(convert("stream", with_data), ErrorCode::group_id_not_found);
  EXPECT_EQ(convert("custom", plain), ErrorCode::none);
  EXPECT_EQ(convert("cooperative-sticky", with_data), ErrorCode::none);
}

TEST_F(Migration, a_static_member_may_change_its_protocol) {
  Classic old{.instance = "one"};
  Consumer other{.id = "other"};
  classic = {&old};
  consumers = {&other};
  calm();
  Consumer young{.id = "young", .instance = "one"};
  EXPECT_EQ(world.beat(young), ErrorCode::none);
  classic.clear();
  consumers.push_back(&young);
  calm();
  EXPECT_EQ(all_owned(), everything);
  EXPECT_EQ(world.coordinator.describe("g").consumers.size(), 2U);
  // And back, as the last but one.
  Classic again{.instance = "one"};
  EXPECT_EQ(world.leave_for(other, -1), ErrorCode::none);
  consumers.clear();
  classic = {&again};
  calm();
  EXPECT_EQ(again.owned, everything);
  EXPECT_FALSE(world.coordinator.describe("g").assigned_here);
}

TEST_F(Migration, who_waits_for_a_classic_rebalance_is_asked_to_join_again) {
  Classic one;
  Classic two;
  EXPECT_EQ(world.rejoin(one), ErrorCode::none);
  two.id = world.new_id("g", world.join_options(two));
  const Token waiting = world.join("g", world.join_options(two));
  EXPECT_FALSE(world.answered(waiting));
  Consumer young{.id = "young"};
  EXPECT_EQ(world.beat(young), ErrorCode::none);
  EXPECT_EQ(world.code(waiting), ErrorCode::rebalance_in_progress);
  classic = {&one, &two};
  consumers = {&young};
  calm();
  EXPECT_EQ(all_owned(), everything);
}

TEST_F(Migration, a_failover_in_the_middle_loses_nobody) {
  Classic old;
  Consumer young{.id = "young"};
  classic = {&old};
  consumers = {&young};
  EXPECT_EQ(world.rejoin(old), ErrorCode::none);
  EXPECT_EQ(world.beat(young), ErrorCode::none);
  world.fail_over();
  calm();
  EXPECT_EQ(all_owned(), everything);
}

}  // namespace
}  // namespace esc::coord::test
