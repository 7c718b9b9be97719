// Idempotent producers as a client sees them.
#include <set>

#include "esc/wire/api/incremental_alter_configs.h"
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;
using Init = wire::InitProducerIdResponse;

Init init(World& world, std::optional<std::string_view> transactional = std::nullopt,
          std::int16_t version = 4) {
  wire::InitProducerIdRequest request;
  if (transactional) request.transactional_id = *transactional;
  return world.call<Init>(request, version);
}

std::vector<std::byte> batch_of(std::int64_t producer, std::int16_t epoch, std::int32_t sequence,
                                int records = 2) {
  std::vector<std::byte> buffer(1024);
  wire::BatchBuilder builder(buffer,
                             {.producer_id = producer, .producer_epoch = epoch, .base_sequence = sequence});
  for (int i = 0; i < records; ++i)
    EXPECT_TRUE(builder.append(1, {}, wire::NullableBytes(as_bytes("value"))));
  buffer.resize(builder.finish().size());
  return buffer;
}

struct Produced {
  ErrorCode code;
  std::int64_t base_offset;
  bool operator==(const Produced&) const = default;
};

Produced produce(World& world, ByteView batch) {
  world.ask_produce(batch);
  const auto partition = world.produced();
  return {partition.error_code, partition.base_offset};
}

TEST(InitProducerId, every_producer_gets_an_id_of_its_own_and_epoch_0) {
  World world(1);
  world.lead();
  std::set<std::int64_t> ids;
  for (int i = 0; i < 1100; ++i) {  // more than a block
    const Init answer = init(world, std::nullopt, static_cast<std::int16_t>(i % 5));
    ASSERT_EQ(answer.error_code, ErrorCode::none);
    EXPECT_EQ(answer.producer_epoch, 0);
    EXPECT_TRUE(ids.insert(answer.producer_id).second);
  }
}

TEST(InitProducerId, a_transactional_producer_retries_while_the_catalog_is_not_current) {
  World world(1);
  world.lead_with_topic("orders", 1);
  world.turn_for(kSecond);
  world.broker->context().set_catalog_current(false);
  const Init answer = init(world, "payments");
  EXPECT_EQ(answer.error_code, ErrorCode::not_coordinator);
  EXPECT_EQ(answer.producer_id, -1);
}

TEST(InitProducerId, an_id_comes_with_its_epoch_and_the_bumped_one_is_fresh) {
  World world(1);
  world.lead();
  const Init first = init(world);
  wire::InitProducerIdRequest request;
  request.producer_id = first.producer_id;
  EXPECT_EQ(world.call<Init>(request, 3).error_code, ErrorCode::invalid_request);
  request.producer_epoch = 0;
  const Init bumped = world.call<Init>(request, 3);
  EXPECT_EQ(bumped.error_code, ErrorCode::none);
  EXPECT_NE(bumped.producer_id, first.producer_id);
}

TEST(InitProducerId, without_any_leader_the_client_is_told_to_come_again) {
  World world(3);
  EXPECT_EQ(init(world).error_code, ErrorCode::coordinator_load_in_progress);
}

TEST(Idempotence, a_repeated_batch_is_answered_with_the_original_offset_and_stored_once) {
  World world(1);
  world.lead_with_topic("orders", 1);
  EXPECT_EQ(produce(world, batch_of(7, 0, 0)), (Produced{ErrorCode::none, 0}));
  EXPECT_EQ(produce(world, batch_of(7, 0, 2)), (Produced{ErrorCode::none, 2}));
  EXPECT_EQ(produce(world, batch_of(7, 0, 0)), (Produced{ErrorCode::none, 0}));
  EXPECT_EQ(produce(world, batch_of(7, 0, 2)), (Produced{ErrorCode::none, 2}));
  EXPECT_EQ(produce(world, batch_of(8, 0, 0)), (Produced{ErrorCode::none, 4})) << "another producer";
}

TEST(Idempotence, a_repeated_batch_waits_for_the_original) {
  World world(1);
  world.lead_with_topic("orders", 1);
  replica::RaftGroup& group =
      *world.groups[world.broker->context().cluster().find("orders")->topic->partitions[0].group.value()];
  replica::Partition& partition = *group.partitions().front();
  const auto original = group.append_batch(partition, batch_of(7, 0, 0));
  const auto repeated = group.append_batch(partition, batch_of(7, 0, 0));
  ASSERT_TRUE(original.has_value() && repeated.has_value());
  EXPECT_TRUE(repeated->duplicate);
  EXPECT_EQ(repeated->index, original->index);
  EXPECT_LT(group.commit_index(), original->index);
  EXPECT_EQ(produce(world, batch_of(7, 0, 0)), (Produced{ErrorCode::none, 0}));
  EXPECT_GE(group.commit_index(), original->index);
}

TEST(Idempotence, gaps_and_epochs_are_answered_as_kafka_does) {
  World world(1);
  world.lead_with_topic("orders", 1);
  EXPECT_EQ(produce(world, batch_of(7, 1, 30)).code, ErrorCode::not_enough_replicas);
  EXPECT_EQ(produce(world, batch_of(7, 1, 30)).code, ErrorCode::none) << "a retry may begin anywhere";
  EXPECT_EQ(produce(world, batch_of(7, 1, 33)).code, ErrorCode::out_of_order_sequence_number);
  EXPECT_EQ(produce(world, batch_of(7, 0, 32)).code, ErrorCode::invalid_producer_epoch);
  EXPECT_EQ(produce(world, batch_of(7, 2, 32)).code, ErrorCode::out_of_order_sequence_number);
  EXPECT_EQ(produce(world, batch_of(7, 2, 0)).code, ErrorCode::none);
  EXPECT_EQ(produce(world, batch_of(7, 1, 32)).code, ErrorCode::invalid_producer_epoch);
  EXPECT_EQ(produce(world, batch_of(9, -1, 0)).code, ErrorCode::invalid_record);
  EXPECT_EQ(produce(world, batch_of(9, 0, -1)).code, ErrorCode::invalid_record);
}

// The partition does not know the producer, and would take whatever comes next for its beginning.
TEST(Idempotence, what_was_sent_behind_a_refused_batch_waits_for_it) {
  World world(1);
  world.lead_with_topic("orders", 1);
  const auto ask_for_replicas = [&](std::string_view count) {
    using Alter = wire::IncrementalAlterConfigsRequest;
    const std::array configs = {Alter::Resource::Config{.name = "min.insync.replicas", .value = count}};
    const std::array resources = {
        Alter::Resource{.resource_type = 2, .resource_name = "orders", .configs = configs}};
    (void)world.call<wire::IncrementalAlterConfigsResponse>(Alter{.resources = resources}, 1);
  };
  ask_for_replicas("2");
  EXPECT_EQ(produce(world, batch_of(7, 0, 0)).code, ErrorCode::not_enough_replicas);
  ask_for_replicas("1");
  EXPECT_EQ(produce(world, batch_of(7, 0, 2)).code, ErrorCode::not_enough_replicas);
  EXPECT_EQ(produce(world, batch_of(8, 0, 0)).code, ErrorCode::none) << "another producer";
  EXPECT_EQ(produce(world, batch_of(7, 0, 0)), (Produced{ErrorCode::none, 2}));
  EXPECT_EQ(produce(world, batch_of(7, 0, 2)), (Produced{ErrorCode::none, 4}));
  // For a known producer, the sequence numbers reveal the missing batch.
  ask_for_replicas("2");
  EXPECT_EQ(produce(world, batch_of(7, 0, 4)).code, ErrorCode::not_enough_replicas);
  ask_for_replicas("1");
  EXPECT_EQ(produce(world, batch_of(7, 0, 6)).code, ErrorCode::out_of_order_sequence_number);
  // The client has given the first one up, and goes on with a new epoch, or some time later.
  ask_for_replicas("2");
  EXPECT_EQ(produce(world, batch_of(9, 0, 0)).code, ErrorCode::not_enough_replicas);
  EXPECT_EQ(produce(world, batch_of(10, 0, 0)).code, ErrorCode::not_enough_replicas);
  ask_for_replicas("1");
  EXPECT_EQ(produce(world, batch_of(9, 1, 0)).code, ErrorCode::none);
  world.turn_for(3 * kSecond);
  EXPECT_EQ(produce(world, batch_of(10, 0, 2)).code, ErrorCode::not_enough_replicas);
  EXPECT_EQ(produce(world, batch_of(10, 0, 2)).code, ErrorCode::none);
}

TEST(Idempotence, the_second_batch_waits_for_a_first_that_this_node_has_never_seen) {
  World world(1);
  world.lead_with_topic("orders", 1);
  EXPECT_EQ(produce(world, batch_of(7, 0, 2)).code, ErrorCode::not_enough_replicas);
  EXPECT_EQ(produce(world, batch_of(7, 0, 4)).code, ErrorCode::not_enough_replicas);
  world.turn_for(3 * kSecond);
  for (const int sequence : {0, 2, 4})
    EXPECT_EQ(produce(world, batch_of(7, 0, sequence)), (Produced{ErrorCode::none, sequence}));
}

TEST(Idempotence, a_producer_keeps_its_order_in_a_topic_that_is_created_between_its_batches) {
  for (const int first : {0, 40, 2'147'483'644}) {
    World world(1);
    world.lead();
    const auto nth = [first](int n) {
      return batch_of(7, 0, static_cast<std::int32_t>((first + 2LL * n) & INT32_MAX));
    };
    EXPECT_EQ(produce(world, nth(0)).code, ErrorCode::unknown_topic_or_partition);
    ASSERT_EQ(world.create_topic("orders", -1), ErrorCode::none);
    // The client sends its unacknowledged batches in order, until all are stored.
    int oldest = 0;
    for (int attempt = 0; attempt < 4; ++attempt) {
      for (int n = attempt == 0 ? 1 : oldest; n < 5; ++n) {
        const Produced result = produce(world, nth(n));
        if (result.code == ErrorCode::not_enough_replicas) continue;
        EXPECT_EQ(result, (Produced{ErrorCode::none, 2 * oldest++})) << first << " " << n;
        EXPECT_EQ(oldest, n + 1);
      }
    }
    EXPECT_EQ(oldest, 5);
  }
}

TEST(Idempotence, a_retry_does_not_count_behind_a_batch_that_failed_before_its_raft_group) {
  std::vector<std::byte> damaged = batch_of(7, 0, 0);
  damaged.back() ^= std::byte{1};
  const std::vector<std::pair<ErrorCode, std::function<void(World&)>>> failures = {
      {ErrorCode::corrupt_message, [&](World& world) { world.ask_produce(damaged); }},
      {ErrorCode::unknown_topic_or_partition,
       [](World& world) { world.ask_produce(batch_of(7, 0, 0), {"orders"}, 1); }}};
  for (const auto& [code, send_first] : failures) {
    World world(1);
    world.lead_with_topic("orders", 1);
    for (int attempt = 0; attempt < 3; ++attempt) {
      world.turn_for(100 * kMillisecond);
      send_first(world);
      EXPECT_EQ(world.produced().error_code, code);
      EXPECT_EQ(produce(world, batch_of(7, 0, 2)).code, ErrorCode::not_enough_replicas);
    }
    EXPECT_EQ(produce(world, batch_of(7, 0, 0)), (Produced{ErrorCode::none, 0}));
  }
}

TEST(Idempotence, more_resuming_producers_than_the_node_remembers_are_only_delayed) {
  BrokerOptions options;
  options.expected_batches_max = 1;
  World world(1, options);
  world.lead_with_topic("orders", 1);
  for (const int producer : {7, 8, 8})
    EXPECT_EQ(produce(world, batch_of(producer, 0, 10)).code, ErrorCode::not_enough_replicas);
  EXPECT_EQ(produce(world, batch_of(7, 0, 10)).code, ErrorCode::none);
  world.turn_for(5 * kSecond);
  EXPECT_EQ(produce(world, batch_of(8, 0, 10)).code, ErrorCode::not_enough_replicas);
  EXPECT_EQ(produce(world, batch_of(8, 0, 10)).code, ErrorCode::none);
}

class FullProducerTable : public testing::Test {
 protected:
  static BrokerOptions patient() {
    BrokerOptions options;
    options.connection_idle = -kMillisecond;
    return options;
  }
  void SetUp() override {
    world.lead_with_topic("orders", 1);
    world.finalize();
    for (int producer = 0; producer < 3; ++producer)
      ASSERT_EQ(produce(world, batch_of(producer, 0, 0)), (Produced{ErrorCode::none, 2 * producer}));
  }
  void wait_minutes(int minutes) {
    world.clock.run_for(minutes * (60 * kSecond));
    world.turn_for(1100 * kMillisecond);
  }
  std::vector<LimitUse> near() { return world.broker->context().limits().near(); }

  World world{1, patient(), 8 * kMiB, {}, kGroups, 3};
};

TEST_F(FullProducerTable, rejects_a_new_producer_and_still_detects_retries) {
  wait_minutes(14);
  EXPECT_EQ(produce(world, batch_of(3, 0, 0)).code, ErrorCode::not_enough_replicas);
  EXPECT_EQ(produce(world, batch_of(0, 0, 0)), (Produced{ErrorCode::none, 0}));
  EXPECT_EQ(produce(world, batch_of(1, 0, 2)), (Produced{ErrorCode::none, 6}));
  wait_minutes(0);
  ASSERT_EQ(near().size(), 1U);
  EXPECT_EQ(near()[0].name, "producers");
  EXPECT_EQ(near()[0].used, 3U);
  EXPECT_EQ(near()[0].rejected, "topic orders");
}

TEST_F(FullProducerTable, gives_each_idle_entry_to_one_new_producer) {
  wait_minutes(10);
  EXPECT_EQ(produce(world, batch_of(0, 0, 2)), (Produced{ErrorCode::none, 6}));
  wait_minutes(6);
  EXPECT_TRUE(near().empty());
  // These batches are appended before any of them is committed. The last one is from an idle producer.
  for (const int producer : {3, 4, 5}) world.ask_produce(batch_of(producer, 0, 0));
  world.ask_produce(batch_of(2, 0, 2));
  for (const ErrorCode code :
       {ErrorCode::none, ErrorCode::none, ErrorCode::not_enough_replicas, ErrorCode::not_enough_replicas})
    EXPECT_EQ(world.produced().error_code, code);
  EXPECT_EQ(produce(world, batch_of(0, 0, 2)), (Produced{ErrorCode::none, 6}));
  wait_minutes(16);
  EXPECT_EQ(produce(world, batch_of(2, 0, 2)).code, ErrorCode::none) << "an evicted producer continues";
}

TEST(Idempotence, sequences_wrap) {
  World world(1);
  world.lead_with_topic("orders", 1);
  EXPECT_EQ(produce(world, batch_of(7, 0, 2'147'483'646)).code, ErrorCode::not_enough_replicas);
  EXPECT_EQ(produce(world, batch_of(7, 0, 2'147'483'646)), (Produced{ErrorCode::none, 0}));
  EXPECT_EQ(produce(world, batch_of(7, 0, 1)).code, ErrorCode::out_of_order_sequence_number);
  EXPECT_EQ(produce(world, batch_of(7, 0, 0)), (Produced{ErrorCode::none, 2}));
}

}  // namespace
}  // namespace esc::broker::test
