// Groups whose coordinator assigns the partitions: members, epochs, and what they may have when.
#include "consumer_world.h"

namespace esc::coord::test {
namespace {

TEST(ConsumerGroup, the_first_member_has_everything_with_its_first_answer) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  EXPECT_EQ(world.beat(a), ErrorCode::none);
  EXPECT_EQ(a.epoch, 1);
  EXPECT_EQ(world.owned(a), "orders:0,1,2,3");
  EXPECT_EQ(a.heartbeat_ms, 5'000);
  EXPECT_EQ(world.phase("g"), Phase::stable);
}

TEST(ConsumerGroup, a_partition_is_given_up_before_somebody_else_has_it) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  Consumer b{.id = "b"};
  world.beat(a);
  world.now += kSecond;
  world.beat(b);
  EXPECT_EQ(b.epoch, 2);
  EXPECT_EQ(world.owned(b), "");
  EXPECT_EQ(b.heartbeat_ms, 500) << "who waits asks more often";
  EXPECT_EQ(world.phase("g"), Phase::reconciling);
  world.beat(a);
  EXPECT_EQ(a.epoch, 1) << "it has not said yet that it has given up two";
  EXPECT_EQ(a.owned.size(), 2U);
  world.beat(b);
  EXPECT_EQ(world.owned(b), "");
  world.beat(a);
  EXPECT_EQ(a.epoch, 2);
  world.beat(b);
  EXPECT_EQ(b.owned.size(), 2U);
  EXPECT_EQ(merged(a.owned, b.owned).size(), 4U);
  EXPECT_EQ(world.phase("g"), Phase::stable);
}

TEST(ConsumerGroup, an_answer_waits_until_what_it_tells_is_committed) {
  ConsumerWorld world;
  world.held = true;
  Consumer a{.id = "a"};
  const Token first = world.send(a);
  const Token again = world.send(a);
  EXPECT_FALSE(world.answered(first));
  EXPECT_FALSE(world.answered(again));
  world.commit_all();
  EXPECT_EQ(world.code(first), ErrorCode::none);
  EXPECT_EQ(world.code(again), ErrorCode::none);
}

TEST(ConsumerGroup, heartbeats_of_a_group_at_rest_write_nothing) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  world.calm({&a});
  const std::size_t entries = world.log.size();
  world.calm({&a});
  EXPECT_EQ(world.log.size(), entries);
}

TEST(ConsumerGroup, a_member_that_leaves_makes_room_at_once) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  Consumer b{.id = "b"};
  world.calm({&a, &b});
  EXPECT_EQ(world.leave_for(b, -1), ErrorCode::none);
  world.calm({&a});
  EXPECT_EQ(world.owned(a), "orders:0,1,2,3");
  EXPECT_EQ(world.leave_for(a, -1), ErrorCode::none);
  EXPECT_EQ(world.phase("g"), Phase::empty);
  EXPECT_EQ(world.coordinator.next_deadline(), kNever);
}

TEST(ConsumerGroup, a_change_that_the_log_rejects_is_reverted) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  Consumer b{.id = "b"};
  world.too_large = true;
  EXPECT_EQ(world.beat(a), ErrorCode::coordinator_load_in_progress);
  EXPECT_EQ(world.phase("g"), Phase::dead);
  world.too_large = false;
  world.calm({&a});
  world.too_large = true;
  EXPECT_EQ(world.beat(b), ErrorCode::coordinator_load_in_progress);
  EXPECT_EQ(world.code(world.commit("g", a.epoch, "a", {{0, 1}})), ErrorCode::invalid_commit_offset_size);
  EXPECT_EQ(world.coordinator.describe("g").consumers.size(), 1U);
  world.too_large = false;
  world.calm({&a, &b});
  EXPECT_EQ(b.owned.size(), 2U);
}

TEST(ConsumerGroup, a_member_that_is_silent_for_its_session_is_out) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  Consumer b{.id = "b"};
  world.calm({&a, &b});
  for (int i = 0; i < 10; ++i) {
    world.pass(5 * kSecond);
    EXPECT_EQ(world.beat(a), ErrorCode::none);
  }
  world.calm({&a});
  EXPECT_EQ(world.owned(a), "orders:0,1,2,3");
  EXPECT_EQ(world.beat(b), ErrorCode::unknown_member_id);
  EXPECT_EQ(world.coordinator.stats().members_expired, 1U);
}

TEST(ConsumerGroup, who_does_not_give_up_in_its_rebalance_timeout_is_out) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  Consumer b{.id = "b"};
  world.beat(a);
  world.now += kSecond;
  world.beat(b);
  world.beat(a);  // must revoke two partitions, but never acknowledges that
  for (int i = 0; i < 7; ++i) {
    (void)world.send(a, [](auto& request) { request.topic_partitions.reset(); });
    world.beat(b);
    world.pass(5 * kSecond);
  }
  EXPECT_EQ(world.code(world.send(a)), ErrorCode::unknown_member_id);
  world.calm({&b});
  EXPECT_EQ(world.owned(b), "orders:0,1,2,3");
}

TEST(ConsumerGroup, epochs_are_fenced_and_the_one_before_only_for_a_lost_answer) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  Consumer b{.id = "b"};
  world.calm({&a, &b});
  Consumer ahead = a;
  ++ahead.epoch;
  EXPECT_EQ(world.code(world.send(ahead)), ErrorCode::fenced_member_epoch);
  Consumer late = a;
  --late.epoch;
  EXPECT_EQ(world.code(world.send(late)), ErrorCode::fenced_member_epoch) << "does not say what it owns";
  late.news = true;
  EXPECT_EQ(world.code(world.send(late)), ErrorCode::none);
  late.owned = merged(a.owned, b.owned);
  EXPECT_EQ(world.code(world.send(late)), ErrorCode::fenced_member_epoch) << "owns what it may not have";
}

TEST(ConsumerGroup, a_fenced_member_joins_again_with_its_id) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  world.calm({&a});
  a.epoch = 0;
  a.owned.clear();
  EXPECT_EQ(world.beat(a), ErrorCode::none);
  EXPECT_EQ(world.owned(a), "orders:0,1,2,3");
}

TEST(ConsumerGroup, requests_that_make_no_sense_are_refused) {
  ConsumerWorld world;
  const auto code = [&](const auto& change) { return world.code(world.send({.id = "a"}, change)); };
  using Request = wire::ConsumerGroupHeartbeatRequest;
  EXPECT_EQ(code([](Request& request) { request.group_id = ""; }), ErrorCode::invalid_group_id);
  EXPECT_EQ(code([](Request& request) { request.member_id = ""; }), ErrorCode::invalid_request);
  EXPECT_EQ(code([](Request& request) { request.member_epoch = -3; }), ErrorCode::invalid_request);
  EXPECT_EQ(code([](Request& request) { request.member_epoch = -2; }), ErrorCode::invalid_request);
  EXPECT_EQ(code([](Request& request) { request.rebalance_timeout_ms = -1; }), ErrorCode::invalid_request);
  EXPECT_EQ(code([](Request& request) { request.topic_partitions.reset(); }), ErrorCode::invalid_request);
  EXPECT_EQ(code([](Request& request) { request.server_assignor = "sticky"; }),
            ErrorCode::unsupported_assignor);
  EXPECT_EQ(code([](Request& request) { request.subscribed_topic_regex = "a(b"; }),
            ErrorCode::invalid_regular_expression);
  EXPECT_EQ(code([](Request& request) { request.member_epoch = 7; }), ErrorCode::unknown_member_id);
  EXPECT_TRUE(world.log.empty());
}

TEST(ConsumerGroup, a_full_group_takes_nobody_else) {
  ConsumerWorld world({.initial_rebalance_delay = 0, .group_members_max = 1});
  Consumer a{.id = "a"};
  Consumer b{.id = "b"};
  world.calm({&a});
  EXPECT_EQ(world.beat(b), ErrorCode::group_max_size_reached);
  EXPECT_EQ(world.beat(a), ErrorCode::none);
}

// --- topics

TEST(ConsumerGroup, topics_that_come_grow_and_go_are_followed) {
  ConsumerWorld world;
  Consumer a{.id = "a", .topics = {"orders", "payments"}};
  world.calm({&a});
  EXPECT_EQ(world.owned(a), "orders:0,1,2,3");
  world.topics.set("payments", 2);
  world.calm({&a});
  EXPECT_EQ(world.owned(a), "orders:0,1,2,3 payments:0,1");
  world.topics.set("payments", 3);
  world.calm({&a});
  EXPECT_EQ(world.owned(a), "orders:0,1,2,3 payments:0,1,2");
  world.topics.remove("orders");
  world.calm({&a});
  EXPECT_EQ(world.owned(a), "payments:0,1,2");
}

TEST(ConsumerGroup, topics_that_nobody_reads_do_not_begin_a_new_epoch) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  world.calm({&a});
  const std::int32_t epoch = a.epoch;
  world.topics.set("other", 2);
  world.calm({&a});
  EXPECT_EQ(a.epoch, epoch);
}

TEST(ConsumerGroup, a_pattern_means_topics_whose_whole_name_matches) {
  ConsumerWorld world;
  world.topics.set("orders-eu", 1);
  world.topics.set("old-orders", 1);
  Consumer a{.id = "a", .topics = {}, .pattern = "orders.*"};
  world.calm({&a});
  EXPECT_EQ(world.owned(a), "orders:0,1,2,3 orders-eu:0");
  world.topics.set("orders-us", 2);
  world.calm({&a});
  EXPECT_EQ(world.owned(a), "orders:0,1,2,3 orders-eu:0 orders-us:0,1");
}

TEST(ConsumerGroup, a_pattern_means_only_topics_that_the_member_may_know_of) {
  ConsumerWorld world;
  world.topics.set("secrets", 2);
  world.topics.hidden = {{"ann", "secrets"}};
  Consumer a{.id = "a", .topics = {}, .pattern = ".*", .principal = "ann"};
  world.calm({&a});
  EXPECT_EQ(world.owned(a), "orders:0,1,2,3");
  Consumer b{.id = "b", .topics = {}, .pattern = ".*", .principal = "bob"};
  world.calm({&a, &b});
  EXPECT_TRUE(world.owned(b).ends_with("secrets:0,1")) << world.owned(b);
  world.topics.hidden = {{"ann", "orders"}, {"bob", "secrets"}};
  ++world.topics.changes;
  world.calm({&a, &b});
  EXPECT_EQ(world.owned(a), "secrets:0,1");
  EXPECT_EQ(world.owned(b), "orders:0,1,2,3");
}

TEST(ConsumerGroup, a_new_coordinator_gives_no_more_by_a_pattern_before_it_knows_who_asks) {
  ConsumerWorld world;
  world.topics.set("secrets", 2);
  world.topics.hidden = {{"ann", "secrets"}};
  Consumer a{.id = "a", .topics = {}, .pattern = ".*", .principal = "ann"};
  Consumer b{.id = "b", .topics = {}, .pattern = ".*", .principal = "ann"};
  world.calm({&a, &b});
  const auto before = std::tuple(a.epoch, world.owned(a), b.epoch, world.owned(b));
  world.fail_over();
  world.calm({&a});
  world.calm({&b, &a});
  EXPECT_EQ(std::tuple(a.epoch, world.owned(a), b.epoch, world.owned(b)), before);
  world.fail_over();
  world.topics.set("payments", 2);
  world.calm({&a, &b});
  EXPECT_EQ(text(world.topics, merged(a.owned, b.owned)), "orders:0,1,2,3 payments:0,1");
}

TEST(ConsumerGroup, a_coordinator_that_does_not_know_the_topics_yet_takes_nothing_away) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  world.topics.set("payments", 1);
  world.calm({&a});
  const FakeTopics known = world.topics;
  world.topics = FakeTopics();
  world.fail_over();
  EXPECT_EQ(world.beat(a), ErrorCode::none);
  EXPECT_EQ(a.owned.size(), 4U);
  Consumer b{.id = "b"};
  EXPECT_EQ(world.beat(b), ErrorCode::coordinator_load_in_progress);
  world.topics = known;
  world.calm({&a, &b});
  EXPECT_EQ(merged(a.owned, b.owned).size(), 4U);
}

// --- static members

TEST(StaticConsumer, comes_back_to_its_partitions_and_nobody_else_moves) {
  ConsumerWorld world;
  Consumer a{.id = "a", .instance = "one"};
  Consumer b{.id = "b"};
  world.calm({&a, &b});
  const Partitions had = a.owned;
  const std::int32_t epoch = b.epoch;
  EXPECT_EQ(world.leave_for(a, -2), ErrorCode::none);
  world.calm({&b});
  Consumer again{.id = "a2", .instance = "one"};
  EXPECT_EQ(world.beat(again), ErrorCode::none);
  EXPECT_EQ(again.owned, had);
  world.calm({&again, &b});
  EXPECT_EQ(b.epoch, epoch);
  EXPECT_EQ(world.code(world.send(a)), ErrorCode::fenced_instance_id);
}

TEST(StaticConsumer, stands_in_the_order_of_instance_ids_however_long_they_are) {
  ConsumerWorld world;
  Consumer a{.id = "a", .instance = "worker-2.payments.example", .assignor = "range"};
  Consumer b{.id = "b", .instance = "worker-1.payments.example", .assignor = "range"};
  world.calm({&a, &b});
  EXPECT_EQ(world.owned(b), "orders:0,1");
  EXPECT_EQ(world.owned(a), "orders:2,3");
}

TEST(StaticConsumer, that_does_not_come_back_is_out_after_its_session) {
  ConsumerWorld world;
  Consumer a{.id = "a", .instance = "one"};
  Consumer b{.id = "b"};
  world.calm({&a, &b});
  EXPECT_EQ(world.leave_for(a, -2), ErrorCode::none);
  for (int i = 0; i < 10; ++i) {
    world.pass(5 * kSecond);
    world.beat(b);
  }
  world.calm({&b});
  EXPECT_EQ(world.owned(b), "orders:0,1,2,3");
}

TEST(StaticConsumer, is_removed_by_its_instance_alone) {
  ConsumerWorld world;
  Consumer a{.id = "a", .instance = "one"};
  Consumer b{.id = "b"};
  world.calm({&a, &b});
  EXPECT_EQ(world.leave_for(a, -2), ErrorCode::none);
  EXPECT_EQ(world.leave("g", "", "two"), ErrorCode::unknown_member_id);
  EXPECT_EQ(world.leave("g", "other", "one"), ErrorCode::fenced_instance_id);
  EXPECT_EQ(world.leave("g", "", "one"), ErrorCode::none);
  world.calm({&b});
  EXPECT_EQ(world.owned(b), "orders:0,1,2,3");
  EXPECT_EQ(world.leave("g", "b"), ErrorCode::none) << "so does an administrator with a living one";
  EXPECT_EQ(world.phase("g"), Phase::empty);
}

TEST(StaticConsumer, an_instance_id_has_one_living_member) {
  ConsumerWorld world;
  Consumer a{.id = "a", .instance = "one"};
  Consumer b{.id = "b", .instance = "one"};
  world.calm({&a});
  EXPECT_EQ(world.beat(b), ErrorCode::unreleased_instance_id);
  EXPECT_EQ(world.leave_for(a, -2), ErrorCode::none);
  EXPECT_EQ(world.beat(b), ErrorCode::none);
  a.epoch = b.epoch;
  EXPECT_EQ(world.code(world.send(a)), ErrorCode::fenced_instance_id);
  Consumer c{.id = "c", .instance = "two", .epoch = 1};
  EXPECT_EQ(world.code(world.send(c)), ErrorCode::unknown_member_id);
}

// --- offsets

TEST(ConsumerOffsets, are_taken_from_members_in_their_epoch) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  world.calm({&a});
  EXPECT_EQ(world.code(world.commit("g", a.epoch, "a", {{0, 5}}, "orders")), ErrorCode::none);
  EXPECT_EQ(world.offset("g", 0, "orders"), 5);
  EXPECT_EQ(world.code(world.commit("g", a.epoch + 1, "a", {{0, 6}}, "orders")),
            ErrorCode::stale_member_epoch);
  EXPECT_EQ(world.code(world.commit("g", a.epoch, "b", {{0, 6}}, "orders")), ErrorCode::unknown_member_id);
  EXPECT_EQ(world.code(world.commit("g", -1, "", {{0, 6}}, "orders")), ErrorCode::unknown_member_id);
  EXPECT_EQ(world.coordinator.check_reader("g", "a", a.epoch), ErrorCode::none);
  EXPECT_EQ(world.coordinator.check_reader("g", "a", a.epoch + 1), ErrorCode::stale_member_epoch);
  EXPECT_EQ(world.coordinator.check_reader("g", "b", a.epoch), ErrorCode::unknown_member_id);
  EXPECT_EQ(world.coordinator.check_reader("g", std::nullopt, -1), ErrorCode::none);
  EXPECT_EQ(world.leave_for(a, -1), ErrorCode::none);
  EXPECT_EQ(world.code(world.commit("g", -1, "", {{0, 7}}, "orders")), ErrorCode::none);
}

// --- the next leader

TEST(ConsumerFailover, members_of_a_settled_group_notice_nothing) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  Consumer b{.id = "b"};
  Consumer c{.id = "c"};
  world.calm({&a, &b, &c});
  const std::int32_t epoch = a.epoch;
  const Partitions had = a.owned;
  world.fail_over();
  world.calm({&a, &b, &c});
  EXPECT_EQ(a.epoch, epoch);
  EXPECT_EQ(a.owned, had);
  EXPECT_EQ(world.phase("g"), Phase::stable);
}

TEST(ConsumerFailover, members_on_their_way_go_on_with_the_next_leader) {
  ConsumerWorld world;
  Consumer a{.id = "a"};
  Consumer b{.id = "b"};
  world.beat(a);
  world.now += kSecond;
  world.beat(b);
  world.beat(a);
  world.fail_over();
  world.calm({&a, &b});
  EXPECT_EQ(a.owned.size(), 2U);
  EXPECT_EQ(b.owned.size(), 2U);
  EXPECT_EQ(merged(a.owned, b.owned).size(), 4U);
}

TEST(ConsumerState, is_saved_with_its_groups) {
  ConsumerWorld world;
  (void)world.commit("plain", -1, "", {{0, 1}});
  Consumer a{.id = "a", .instance = "one", .topics = {"orders", "b"}, .pattern = "x.*", .assignor = "range"};
  world.calm({&a});
  const std::vector<std::byte> saved = saved_state(world.coordinator);
  State loaded;
  ASSERT_TRUE(loaded.load(saved).has_value());
  EXPECT_EQ(loaded.find("g")->consumers, world.coordinator.state().find("g")->consumers);
  EXPECT_EQ(loaded.find("g")->consumers.at("a").assigned, a.owned);
  EXPECT_EQ(loaded.bytes(), world.coordinator.state().bytes());
  const std::vector<std::byte> again = saved_state(loaded);
  EXPECT_EQ(saved, again);
}

TEST(ConsumerScale, a_thousand_members_share_ten_thousand_partitions) {
  ConsumerWorld world;
  world.topics.set("orders", 10'000);
  std::vector<Consumer> members(1'000);
  for (std::size_t i = 0; i < members.size(); ++i) {
    members[i].id = "m" + std::to_string(i);
    ASSERT_EQ(world.beat(members[i]), ErrorCode::none);
  }
  for (int round = 0; round < 4; ++round) {
    world.now += kSecond;
    for (Consumer& each : members) ASSERT_EQ(world.beat(each), ErrorCode::none);
  }
  for (const Consumer& each : members) ASSERT_EQ(each.owned.size(), 10U);
  EXPECT_EQ(world.phase("g"), Phase::stable);
}

}  // namespace
}  // namespace esc::coord::test
