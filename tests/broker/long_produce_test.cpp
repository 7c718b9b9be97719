// Produce requests that are longer than the memory for requests: franz-go and sarama send up to 100 MiB.
#include <numeric>

#include "esc/wire/api/create_topics.h"
#include "esc/wire/api/fetch.h"
#include "esc/wire/api/produce.h"
#include "esc/wire/record_batch.h"
#include "world.h"

namespace esc::broker::test {
namespace {

using wire::ErrorCode;

std::vector<std::byte> batch_of(std::size_t value_bytes, WallMs now) {
  std::vector<std::byte> buffer(value_bytes + 1024);
  wire::BatchBuilder builder(buffer);
  const std::vector<std::byte> value(value_bytes, std::byte{'v'});
  EXPECT_TRUE(builder.append(now, {}, wire::NullableBytes(value)));
  const ByteView batch = builder.finish();
  return {batch.begin(), batch.end()};
}

struct LongProduce : testing::Test {
  explicit LongProduce(BrokerOptions options = {}) : world(1, std::move(options)) {
    world.lead_with_topic("orders", kPartitions);
  }

  // One batch for each of these partitions of "orders".
  std::vector<std::byte> frame_of(const std::vector<std::int32_t>& partitions, std::size_t value_bytes,
                                  std::string_view topic = "orders") {
    const std::vector<std::byte> batch = batch_of(value_bytes, world.clock.wall_ms());
    std::vector<wire::ProduceRequest::Partition> parts;
    for (const std::int32_t index : partitions) parts.push_back({index, wire::NullableBytes(batch)});
    const std::array topics = {
        wire::ProduceRequest::Topic{.name = topic, .topic_id = topic_id, .partition_data = parts}};
    wire::ProduceRequest request;
    request.acks = -1;
    request.timeout_ms = 30'000;
    request.topic_data = topics;
    std::vector<std::byte> frame(partitions.size() * (batch.size() + 100) + 1000);
    wire::Writer writer(frame);
    wire::encode_request(writer, request, version, 1, "long");
    frame.resize(writer.total_bytes());
    return frame;
  }
  // As a socket brings it: the memory that is asked for meanwhile is never more than there is.
  void receive(ByteView frame, std::size_t fragment_bytes) {
    while (!frame.empty()) {
      const ByteView fragment = frame.first(std::min(frame.size(), fragment_bytes));
      frame = frame.subspan(fragment.size());
      world.net.receive(fragment);
      // Paused: the rest waits in the socket.
      ASSERT_TRUE(world.turn_until([&] { return !world.net.paused; }));
      ASSERT_FALSE(world.broker->request_manager().request_pool().in_debt());
    }
  }
  wire::ProduceResponse answer() {
    EXPECT_TRUE(world.turn_until([&] { return world.answered(); }));
    return world.answer<wire::ProduceResponse>(version);
  }
  void expect_no_memory_held() {
    world.turn();
    EXPECT_EQ(world.broker->request_manager().request_pool().used(), 0u);
    EXPECT_EQ(world.broker->request_manager().response_pool().used(), 0u);
  }

  static constexpr std::int32_t kPartitions = 300;
  World world;
  std::int16_t version = 9;
  wire::Uuid topic_id;  // counts from version 13 on
};

TEST_F(LongProduce, goes_through_memory_that_is_a_fraction_of_it) {
  std::vector<std::int32_t> all(kPartitions);
  std::iota(all.begin(), all.end(), 0);
  for (const std::size_t fragment_bytes : {std::size_t{1'000}, std::size_t{64 * kKiB}}) {
    const std::vector<std::byte> frame = frame_of(all, 100'000);
    ASSERT_GT(frame.size(), 3 * world.broker->request_manager().request_pool().capacity());
    receive(frame, fragment_bytes);
    const wire::ProduceResponse response = answer();
    ASSERT_EQ(response.responses.size(), 1u);
    ASSERT_EQ(response.responses[0].partition_responses.size(), all.size());
    for (const auto& partition : response.responses[0].partition_responses) {
      EXPECT_EQ(partition.error_code, ErrorCode::none) << partition.index;
      EXPECT_EQ(partition.base_offset, fragment_bytes == 1'000 ? 0 : 1) << partition.index;
    }
    expect_no_memory_held();
  }
}

struct ShortRequests : LongProduce {
  static constexpr std::uint32_t kRequestBytesMax = 100'000;
  ShortRequests() : LongProduce({.request_bytes_max = kRequestBytesMax}) {}
};

TEST_F(ShortRequests, are_no_rule_for_producers) {
  std::int64_t stored = 0;
  for (const std::size_t value_bytes : {10, 99'000, 101'000, 300'000, 1'000'000}) {
    receive(frame_of({0}, value_bytes), 64 * kKiB);
    const wire::ProduceResponse response = answer();
    EXPECT_EQ(response.responses[0].partition_responses[0].error_code, ErrorCode::none) << value_bytes;
    EXPECT_EQ(response.responses[0].partition_responses[0].base_offset, stored++) << value_bytes;
  }
  expect_no_memory_held();
}

TEST_F(LongProduce, each_batch_has_its_own_outcome) {
  receive(frame_of({0, 999, 1, 0}, 600'000), 64 * kKiB);
  const wire::ProduceResponse response = answer();
  const auto& parts = response.responses[0].partition_responses;
  ASSERT_EQ(parts.size(), 4u);
  EXPECT_EQ(parts[0].error_code, ErrorCode::none);
  EXPECT_EQ(parts[0].base_offset, 0);
  EXPECT_EQ(parts[1].error_code, ErrorCode::unknown_topic_or_partition);
  EXPECT_EQ(parts[2].error_code, ErrorCode::none);
  EXPECT_EQ(parts[3].base_offset, 1);
  receive(frame_of({0, 1}, 1'100'000), 64 * kKiB);  // over max.message.bytes
  for (const auto& partition : answer().responses[0].partition_responses)
    EXPECT_EQ(partition.error_code, ErrorCode::message_too_large);
  expect_no_memory_held();
}

// Twelve MB, where requests and answers have eight each, and frames of the log one.
TEST_F(LongProduce, a_batch_that_fits_no_memory_is_stored_and_read_again) {
  constexpr std::size_t kValueBytes = 12'000'000;
  const std::array limit = {wire::CreateTopicsRequest::Config{"max.message.bytes", "16000000"}};
  const std::array topics = {wire::CreateTopicsRequest::Topic{
      .name = "long", .num_partitions = 1, .replication_factor = -1, .configs = limit}};
  wire::CreateTopicsRequest create;
  create.topics = topics;
  ASSERT_EQ(world.call<wire::CreateTopicsResponse>(create, 7).topics[0].error_code, ErrorCode::none);
  for (std::int64_t offset = 0; offset < 4; ++offset) {
    receive(frame_of({0}, kValueBytes, "long"), 64 * kKiB);
    const auto produced = answer().responses[0].partition_responses[0];
    ASSERT_EQ(produced.error_code, ErrorCode::none);
    ASSERT_EQ(produced.base_offset, offset);
  }
  world.turn_for(2 * kSecond);  // from the files
  const std::array partitions = {
      wire::FetchRequest::Partition{.partition = 0, .fetch_offset = 2, .partition_max_bytes = 1 << 20}};
  const std::array wanted = {wire::FetchRequest::Topic{.topic = "long", .partitions = partitions}};
  wire::FetchRequest fetch;
  fetch.max_bytes = 1 << 20;
  fetch.topics = wanted;
  const auto read = world.call<wire::FetchResponse>(fetch, 12).responses[0].partitions[0];
  ASSERT_EQ(read.error_code, ErrorCode::none);
  const auto batch = wire::BatchView::parse(read.records.bytes);
  ASSERT_TRUE(batch && batch->crc_valid());
  EXPECT_EQ(batch->base_offset(), 2);
  EXPECT_GT(batch->size(), kValueBytes);
  expect_no_memory_held();
}

TEST_F(LongProduce, may_name_topics_by_their_ids) {
  version = wire::api_info(wire::ApiKey::produce).max;
  topic_id.bytes = world.broker->context().cluster().find("orders")->topic->id;
  for (const ErrorCode expected : {ErrorCode::none, ErrorCode::unknown_topic_id}) {
    receive(frame_of({0, 1}, 600'000), 64 * kKiB);
    const wire::ProduceResponse response = answer();
    EXPECT_EQ(response.responses[0].topic_id, topic_id);
    for (const auto& partition : response.responses[0].partition_responses)
      EXPECT_EQ(partition.error_code, expected);
    topic_id = {};
  }
  expect_no_memory_held();
}

TEST_F(LongProduce, what_has_come_before_the_connection_ends_leaves_nothing_behind) {
  const std::vector<std::byte> frame = frame_of({0, 1, 2, 3, 4, 5, 6, 7}, 900'000);
  for (const std::size_t bytes : {std::size_t{5}, std::size_t{100}, frame.size() / 2, frame.size() - 1}) {
    world.broker->adopt({});
    const std::size_t connection = world.net.connections() - 1;
    world.net.receive(ByteView(frame).first(bytes), connection);
    world.turn_for(10 * kMillisecond);
    world.net.close({static_cast<std::uint32_t>(connection), 1});
    world.turn_for(100 * kMillisecond);
    expect_no_memory_held();
  }
}

TEST_F(LongProduce, a_request_that_lies_about_its_length_ends_the_connection) {
  std::vector<std::byte> frame = frame_of({0, 1, 2}, 900'000);
  store_be(frame.data(), static_cast<std::int32_t>(frame.size() - 5'000));
  world.net.receive(frame);
  ASSERT_TRUE(world.turn_until([&] { return world.net.closed.contains(0); }));
  world.turn_for(100 * kMillisecond);
  expect_no_memory_held();
}

}  // namespace
}  // namespace esc::broker::test
