// Consumers that fetch from a follower in their rack (KIP-392).
#include "fixture.h"

namespace esc::failover {
namespace {

constexpr std::string_view kNotServed = "NOT_LEADER_OR_FOLLOWER";

class FollowerFetch : public ClusterTest {
 protected:
  void SetUp() override {
    start(kSeeds[1], [](const Host& host, shard::ShardOptions& options) {
      options.broker.rack = escsim::rack_of({}, host.number());
    });
    cluster().run_for(300 * kMillisecond);
    producer().stop();
    cluster().run_for(10 * kMillisecond);
    end_ = fetch(leader()).high_watermark;
  }
  // Fetches from `node` for a consumer in the rack of `near`.
  Request send(const Host& node, const Host& near, std::int64_t offset, std::int32_t wait_ms = 0) {
    return client().fetch(node, partition(), offset, escsim::rack_of({}, near.number()), wait_ms);
  }
  Response read(const Host& node, const Host& near, std::int64_t offset, std::int32_t wait_ms = 0) {
    return client().await(send(node, near, offset, wait_ms));
  }
  void produce_one() {
    KafkaClient other(cluster());
    ASSERT_EQ(other.await(other.produce(leader(), partition())).outcome, kSuccess);
  }

  std::int64_t end_ = 0;
};

TEST_F(FollowerFetch, the_leader_names_the_follower_in_the_rack_and_that_follower_serves) {
  const Host& near = follower(0);
  const Response named = read(leader(), near, end_, 5000);
  EXPECT_EQ(named.outcome, kSuccess);
  EXPECT_EQ(named.read_replica, near.number());
  EXPECT_LT(named.received_at - named.sent_at, 2 * kRoundTrip);
  EXPECT_EQ(read(leader(), near, 0).offset, 0) << "the leader sends no records";
  EXPECT_EQ(read(leader(), near, end_ + 1).outcome, "OFFSET_OUT_OF_RANGE");
  const Response served = read(near, near, 0);
  EXPECT_EQ(served.offset, end_);
  EXPECT_EQ(served.read_replica, -1);

  EXPECT_EQ(read(leader(), leader(), 0).offset, end_);
  EXPECT_EQ(client().await(client().fetch(leader(), partition(), 0, "unknown")).offset, end_);
  EXPECT_EQ(read(follower(1), near, 0).outcome, kNotServed);
  EXPECT_EQ(read(follower(1), near, 0).read_replica, leader().number());
  EXPECT_EQ(fetch(near).outcome, kNotServed);
  EXPECT_EQ(fetch(near).read_replica, -1);
}

TEST_F(FollowerFetch, a_follower_waits_for_an_offset_and_never_reports_it_out_of_range) {
  const Host& near = follower(0);
  const Request at_end = send(near, near, end_, 5000);
  produce_one();
  EXPECT_EQ(client().await(at_end).offset, end_ + 1);
  EXPECT_LT(at_end->received_at - at_end->sent_at, 20 * kMillisecond);

  const Response ahead = read(near, near, end_ + 100, 200);
  EXPECT_EQ(ahead.outcome, "OFFSET_NOT_AVAILABLE");
  EXPECT_GE(ahead.received_at - ahead.sent_at, 200 * kMillisecond);
  EXPECT_EQ(ahead.read_replica, leader().number());

  const Request arriving = send(near, near, end_ + 2, 5000);
  produce_one();
  EXPECT_EQ(client().await(arriving).outcome, kSuccess);

  omit_final_read();
  ASSERT_EQ(client().await(client().delete_records(leader(), partition(), 2)).outcome, kSuccess);
  cluster().run_for(10 * kMillisecond);
  const Response deleted = read(near, near, 0);
  EXPECT_EQ(deleted.outcome, kNotServed);
  EXPECT_EQ(deleted.read_replica, leader().number());
}

TEST_F(FollowerFetch, an_isolated_follower_stops_serving_and_the_leader_serves_instead) {
  const Host& near = follower(0);
  const Request waiting = send(near, near, end_, 5000);
  block_from(near);
  block_to(near);
  cluster().run_for(200 * kMillisecond);
  KafkaClient other(cluster());
  const std::string rack = escsim::rack_of({}, near.number());
  EXPECT_EQ(other.await(other.fetch(leader(), partition(), 0, rack)).offset, end_);
  EXPECT_EQ(client().await(waiting).outcome, kNotServed);
  EXPECT_LE(waiting->received_at - waiting->sent_at, 1500 * kMillisecond);
  cluster().network().unblock_all();
  await_healthy();
  cluster().run_for(kSecond);
  EXPECT_EQ(read(leader(), near, 0).read_replica, near.number());
}

}  // namespace
}  // namespace esc::failover
