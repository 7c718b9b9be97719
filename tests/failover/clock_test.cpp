// Wall clocks that are wrong.
#include "fixture.h"

namespace esc::failover {
namespace {

constexpr WallMs kMonthMs = WallMs{30} * 24 * 3600 * 1000;
// escsim's model ignores this topic, so its records may expire.
constexpr TopicPartition kExpiring{escsim::kExpiringTopic};

class FailoverOfClocks : public ClusterTest {
 protected:
  // The records of kExpiring expire after a day. The nodes check that every second instead of every 30.
  void start_with_records(std::uint32_t nodes, std::string_view timestamp_type) {
    start({.nodes = nodes},
          [](const Host&, shard::ShardOptions& options) { options.group.retention_interval = kSecond; });
    producer().stop();
    const wire::CreateTopicsRequest::Config configs[] = {
        {.name = "retention.ms", .value = "86400000"},
        {.name = "message.timestamp.after.max.ms", .value = "3600000"},
        {.name = "message.timestamp.type", .value = timestamp_type}};
    ASSERT_EQ(client().await(client().create_topic(leader(), kExpiring.topic, 1, configs)).outcome, kSuccess);
    produce_bytes(80 * kKiB, kExpiring);
  }
  void start_single_node_with_earlier_records(WallMs jump_ms) {
    start_with_records(1, "CreateTime");
    Host& node = leader();
    node.terminate();
    await_exit(node);
    node.shift_wall(jump_ms);
    node.boot();
    await_healthy();
    client().disconnect(node.number());
  }
  // Pauses the node, which saves the test 70,000 idle iterations per hour.
  void idle_for(Nanos time) {
    Host& node = leader();
    node.pause(true);
    cluster().run_for(time);
    node.pause(false);
    client().disconnect(node.number());
  }
  bool first_record_exists() {
    const Response response = client().await(client().fetch(leader(), kExpiring, 0));
    EXPECT_TRUE(response.outcome == kSuccess || response.outcome == "OFFSET_OUT_OF_RANGE")
        << response.outcome;
    return response.outcome == kSuccess;
  }
  WallMs true_time() { return sim::HostClock().wall_start_ms + cluster().now() / kMillisecond; }
};

TEST_F(FailoverOfClocks, the_clock_of_one_node_deletes_and_stamps_nothing) {
  start_with_records(3, "LogAppendTime");
  leader().shift_wall(kMonthMs);
  cluster().run_for(33 * kSecond);
  EXPECT_TRUE(first_record_exists());
  // Producer state, event ids and committed offsets expire by this time, too.
  EXPECT_LE(std::abs(leader().group(group())->time() - true_time()), 10);
  const Response response = client().await(client().produce(leader(), kExpiring));
  EXPECT_LE(std::abs(response.append_time - true_time()), 10);
  EXPECT_EQ(cluster().count_log(leader(), "clock_differs"), 1u);
  follower(0).shift_wall(kMonthMs);
  cluster().run_for(33 * kSecond);
  EXPECT_TRUE(first_record_exists()) << "a step of a majority ages no record either";
  EXPECT_EQ(cluster().count_log(leader(), "clock_stepped"), 1u);
}

TEST_F(FailoverOfClocks, the_clock_of_one_node_rejects_no_record) {
  start_with_records(3, "CreateTime");
  leader().shift_wall(-kMonthMs);
  cluster().run_for(kSecond);
  EXPECT_EQ(client().await(client().produce(leader(), kExpiring)).outcome, kSuccess);
  EXPECT_EQ(client().await(client().produce(leader(), kExpiring, 100, true_time() + kMonthMs)).outcome,
            "INVALID_TIMESTAMP");
}

TEST_F(FailoverOfClocks, a_step_of_a_single_nodes_clock_deletes_nothing_whatever_producers_send) {
  start_single_node_with_earlier_records(60'000);
  leader().shift_wall(kMonthMs);
  cluster().run_for(kSecond);
  EXPECT_EQ(
      client().await(client().produce(leader(), kExpiring, 100, true_time() + kMonthMs + 60'000)).outcome,
      kSuccess);
  idle_for(2 * 3600 * kSecond);
  cluster().run_for(3 * kSecond);
  EXPECT_TRUE(first_record_exists());
}

TEST_F(FailoverOfClocks, a_jump_across_a_restart_pauses_expiry_for_an_hour) {
  start_single_node_with_earlier_records(kMonthMs);
  EXPECT_EQ(client().await(client().produce(leader(), kExpiring, 100, true_time() + kMonthMs)).outcome,
            kSuccess);
  EXPECT_EQ(cluster().count_log(leader(), "clock_waits"), 1u);
  idle_for(3590 * kSecond);
  cluster().run_for(5 * kSecond);
  EXPECT_TRUE(first_record_exists());
  cluster().run_for(8 * kSecond);
  EXPECT_FALSE(first_record_exists());
}

}  // namespace
}  // namespace esc::failover
