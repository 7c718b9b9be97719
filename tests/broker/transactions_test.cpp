// Transactions over both groups of a node, as clients see them.
#include "esc/wire/api/add_partitions_to_txn.h"
#include "esc/wire/api/end_txn.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/init_producer_id.h"
#include "esc/wire/api/write_txn_markers.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;

class InTransactions : public ::testing::Test {
 protected:
  static constexpr std::int16_t kSecondVersion = 12;  // of Produce

  struct Read {
    std::int64_t last_stable = 0;
    std::vector<std::int64_t> offsets;
    std::vector<std::int64_t> aborted_from;
  };

  InTransactions() {
    world.lead_with_topic("orders", 2);
    world.finalize();
    init();
  }

  void init() {
    const auto answer = world.call<wire::InitProducerIdResponse>(
        wire::InitProducerIdRequest{.transactional_id = "id", .transaction_timeout_ms = 1000}, 5);
    ASSERT_EQ(answer.error_code, ErrorCode::none);
    owner = {answer.producer_id, answer.producer_epoch};
  }
  ErrorCode produce(std::int32_t partition, std::int32_t sequence = 0, std::int16_t version = kSecondVersion,
                    std::string_view id = "id") {
    std::vector<std::byte> buffer(256);
    wire::BatchBuilder builder(buffer, {.producer_id = owner.producer,
                                        .producer_epoch = owner.epoch,
                                        .base_sequence = sequence,
                                        .transactional = true});
    EXPECT_TRUE(builder.append(1, {}, as_bytes("value")));
    const std::array partitions = {
        wire::ProduceRequest::Partition{.index = partition, .records = builder.finish()}};
    const std::array topics = {wire::ProduceRequest::Topic{.name = "orders", .partition_data = partitions}};
    const wire::ProduceRequest request{
        .transactional_id = id, .acks = -1, .timeout_ms = 5000, .topic_data = topics};
    return world.call<wire::ProduceResponse>(request, version).responses[0].partition_responses[0].error_code;
  }
  ErrorCode end(bool commit, std::int16_t version = 5) {
    const auto answer = world.call<wire::EndTxnResponse>(
        wire::EndTxnRequest{"id", owner.producer, owner.epoch, commit}, version);
    if (answer.producer_id >= 0) owner = {answer.producer_id, answer.producer_epoch};
    return answer.error_code;
  }
  void ask_fetch(std::int32_t partition, std::int64_t offset, std::int8_t isolation, std::int32_t wait_ms) {
    const std::array partitions = {wire::FetchRequest::Partition{
        .partition = partition, .fetch_offset = offset, .partition_max_bytes = 10'000}};
    const std::array topics = {wire::FetchRequest::Topic{.topic = "orders", .partitions = partitions}};
    wire::FetchRequest request;
    request.max_wait_ms = wait_ms;
    request.min_bytes = 1;
    request.max_bytes = 10'000;
    request.isolation_level = isolation;
    request.topics = topics;
    world.ask(request, 11);
  }
  Read fetched() {
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    const auto answer = world.answer<wire::FetchResponse>(11).responses[0].partitions[0];
    Read read{.last_stable = answer.last_stable_offset};
    wire::BatchIterator batches(answer.records.bytes);
    while (const auto batch = batches.next()) read.offsets.push_back(batch->base_offset());
    if (answer.aborted_transactions)
      for (const auto& aborted : *answer.aborted_transactions)
        read.aborted_from.push_back(aborted.first_offset);
    return read;
  }
  Read read(std::int32_t partition, std::int64_t offset = 0, std::int8_t isolation = 1) {
    world.turn_for(50 * kMillisecond);  // the other group follows the coordinator's
    ask_fetch(partition, offset, isolation, 0);
    return fetched();
  }

  using Offsets = std::vector<std::int64_t>;
  World world{1};
  txn::Owner owner;
};

TEST_F(InTransactions, a_commit_shows_all_and_takes_no_offset) {
  for (const std::int32_t partition : {0, 1}) ASSERT_EQ(produce(partition), ErrorCode::none);
  EXPECT_EQ(produce(1), ErrorCode::none) << "repeated";
  EXPECT_EQ(read(0).offsets, Offsets());
  EXPECT_EQ(read(0, 0, 0).offsets, Offsets{0});
  ASSERT_EQ(end(true), ErrorCode::none);
  for (const std::int32_t partition : {0, 1}) {
    EXPECT_EQ(read(partition).offsets, Offsets{0});
    EXPECT_EQ(read(partition).last_stable, 1);
  }
}

TEST_F(InTransactions, the_next_one_stands_behind_the_marker_of_an_abort) {
  for (const std::int32_t partition : {0, 1}) ASSERT_EQ(produce(partition), ErrorCode::none);
  ASSERT_EQ(end(false), ErrorCode::none);
  for (const std::int32_t partition : {0, 1}) ASSERT_EQ(produce(partition), ErrorCode::none);
  ASSERT_EQ(end(true), ErrorCode::none);
  for (const std::int32_t partition : {0, 1}) {
    EXPECT_EQ(read(partition).offsets, (Offsets{0, 1, 2}));
    EXPECT_EQ(read(partition, 1).aborted_from, Offsets{0}) << "the marker has its range";
    EXPECT_EQ(read(partition, 2).aborted_from, Offsets());
  }
}

TEST_F(InTransactions, a_fetch_that_waits_is_woken_by_the_end_and_not_by_the_records) {
  ASSERT_EQ(produce(0), ErrorCode::none);
  const Nanos asked = world.clock.now();
  ask_fetch(0, 0, 1, 30'000);
  const Read read = fetched();  // the transaction times out
  EXPECT_EQ(read.aborted_from, Offsets{0});
  EXPECT_NEAR(static_cast<double>(world.clock.now() - asked), kSecond, kSecond / 2.0) << "virtual time";
  EXPECT_EQ(produce(0, 1), ErrorCode::invalid_producer_epoch);
  for (const bool commit : {true, false}) {
    EXPECT_EQ(end(commit, 1), ErrorCode::invalid_producer_epoch) << "this version has no PRODUCER_FENCED";
    EXPECT_EQ(end(commit, 4), ErrorCode::producer_fenced);
  }
  EXPECT_EQ(end(true), ErrorCode::producer_fenced);
  EXPECT_EQ(end(false), ErrorCode::none);
  EXPECT_EQ(produce(0), ErrorCode::none);
}

TEST_F(InTransactions, a_batch_outside_of_one_is_refused_and_does_not_stay_open) {
  EXPECT_EQ(produce(0, 0, 9), ErrorCode::invalid_txn_state) << "not added";
  EXPECT_EQ(produce(0, 0, 9), ErrorCode::invalid_producer_epoch) << "its original does not count";
  EXPECT_EQ(produce(1, 3), ErrorCode::out_of_order_sequence_number) << "an epoch begins at 0";
  EXPECT_EQ(produce(1, 0, kSecondVersion, "another id"), ErrorCode::invalid_producer_id_mapping);
  for (const std::int32_t partition : {0, 1}) {
    EXPECT_EQ(read(partition).aborted_from, Offsets{0});
    EXPECT_EQ(read(partition).last_stable, 2);
  }
  owner.producer = std::int64_t{9} << txn::kProducerCountBits;
  EXPECT_EQ(produce(0), ErrorCode::invalid_producer_id_mapping) << "no such coordinator";
}

TEST_F(InTransactions, a_late_word_that_it_is_over_does_not_abort_what_has_joined_since) {
  ASSERT_EQ(produce(0), ErrorCode::none);
  int overs = 0;
  for (const auto& group : world.groups) {
    for (txn::Message asked : group->participant().take_messages(world.clock.now() + 2 * kSecond)) {
      asked.kind = txn::Message::Kind::over;
      --asked.join_request_id;
      group->participant().receive(asked);
      ++overs;
    }
  }
  ASSERT_EQ(overs, 1);
  ASSERT_EQ(end(true), ErrorCode::none);
  EXPECT_EQ(read(0).offsets, Offsets{0});
}

TEST_F(InTransactions, partitions_are_added_all_or_none) {
  const auto add = [&](std::vector<std::int32_t> partitions) {
    const std::array topics = {wire::AddPartitionsToTxnRequest::Topic{"orders", partitions}};
    const wire::AddPartitionsToTxnRequest request{"id", owner.producer, owner.epoch, topics};
    return world.call<wire::AddPartitionsToTxnResponse>(request, 3).topics[0].partitions[0].error_code;
  };
  EXPECT_EQ(add({0, 7}), ErrorCode::operation_not_attempted);
  EXPECT_EQ(end(true, 3), ErrorCode::invalid_txn_state) << "none is open";
  for (const std::int32_t sequence : {0, 1}) {
    ASSERT_EQ(add({0, 1}), ErrorCode::none);
    ASSERT_EQ(produce(1, sequence, 9), ErrorCode::none);
    ASSERT_EQ(end(true, 3), ErrorCode::none);
  }
  EXPECT_EQ(read(1).offsets, (Offsets{0, 1}));
}

TEST_F(InTransactions, an_abort_by_hand_in_one_partition_is_one_in_all) {
  for (const std::int32_t partition : {0, 1}) ASSERT_EQ(produce(partition), ErrorCode::none);
  const auto write_marker = [&](std::int16_t epoch, bool commit) {
    const std::array<std::int32_t, 1> first{};
    const std::array topics = {wire::WriteTxnMarkersRequest::Topic{"orders", first}};
    const std::array markers = {wire::WriteTxnMarkersRequest::Marker{owner.producer, epoch, commit, topics}};
    const auto answer = world.call<wire::WriteTxnMarkersResponse>(wire::WriteTxnMarkersRequest{markers}, 1);
    return answer.markers[0].topics[0].partitions[0].error_code;
  };
  EXPECT_EQ(write_marker(owner.epoch, true), ErrorCode::invalid_request);
  EXPECT_EQ(write_marker(9, false), ErrorCode::invalid_producer_epoch);
  EXPECT_EQ(write_marker(owner.epoch, false), ErrorCode::none);
  EXPECT_EQ(read(1).aborted_from, Offsets{0});
  EXPECT_EQ(end(true), ErrorCode::producer_fenced);
}

}  // namespace
}  // namespace esc::broker::test
