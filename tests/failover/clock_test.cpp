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
  // A jump of the clock ages only the records of an earlier process.
  void start_single_node_with_earlier_records() {
    start_with_records(1, "CreateTime");
    Host& node = leader();
    node.terminate();
    await_exit(node);
    node.boot();
    await_healthy();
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

// The nodes believe a jump of a majority of their clocks after 30 seconds.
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
  EXPECT_FALSE(first_record_exists()) << "the clocks of a majority decide";
}

TEST_F(FailoverOfClocks, the_clock_of_one_node_rejects_no_record) {
  start_with_records(3, "CreateTime");
  leader().shift_wall(-kMonthMs);
  cluster().run_for(kSecond);
  EXPECT_EQ(client().await(client().produce(leader(), kExpiring)).outcome, kSuccess);
  EXPECT_EQ(client().await(client().produce(leader(), kExpiring, 100, true_time() + kMonthMs)).outcome,
            "INVALID_TIMESTAMP");
}

TEST_F(FailoverOfClocks, a_single_node_deletes_nothing_by_age_until_a_producer_confirms_the_time) {
  start_single_node_with_earlier_records();
  leader().shift_wall(kMonthMs);
  cluster().run_for(40 * kSecond);
  EXPECT_EQ(client().await(client().produce(leader(), kExpiring)).outcome, kSuccess);
  cluster().run_for(2 * kSecond);
  EXPECT_TRUE(first_record_exists());
  EXPECT_EQ(client().await(client().produce(leader(), kExpiring, 100, true_time() + kMonthMs)).outcome,
            kSuccess);
  cluster().run_for(2 * kSecond);
  EXPECT_FALSE(first_record_exists());
}

TEST_F(FailoverOfClocks, a_single_node_keeps_what_it_wrote_before_its_clock_was_corrected) {
  start_with_records(1, "CreateTime");
  leader().shift_wall(kMonthMs);
  cluster().run_for(kSecond);
  EXPECT_EQ(client().await(client().produce(leader(), kExpiring, 100, true_time() + kMonthMs)).outcome,
            kSuccess);
  cluster().run_for(5 * kSecond);
  EXPECT_TRUE(first_record_exists());
}

TEST_F(FailoverOfClocks, a_single_node_believes_its_clock_after_an_hour) {
  start_single_node_with_earlier_records();
  leader().shift_wall(kMonthMs);
  cluster().run_for(kSecond);
  // The node is paused for most of the hour, which saves the test 70,000 idle iterations.
  leader().pause(true);
  cluster().run_for(3590 * kSecond);
  leader().pause(false);
  client().disconnect(leader().number());
  cluster().run_for(8 * kSecond);
  EXPECT_TRUE(first_record_exists());
  cluster().run_for(3 * kSecond);
  EXPECT_FALSE(first_record_exists());
}

}  // namespace
}  // namespace esc::failover
